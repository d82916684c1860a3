// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Parses a message according to its definition and records each field's position, which Kafka's generated readers do
 * not expose. It shares no code with them; JsonCheck compares the results.
 */
final class Walker {
    private final ByteBuffer buffer;
    private final Definition definition;
    private final int version;
    private final boolean flexible;

    /** The buffer must contain the entire PDU and be positioned at the start of the message. */
    Walker(ByteBuffer buffer, Definition definition, int version) {
        this.buffer = buffer;
        this.definition = definition;
        this.version = version;
        this.flexible = definition.flexible.contains(version);
    }

    /** Returns the message's fields and tag section, and advances the buffer past them. */
    List<Node> walk() {
        Node root = new Node("", "struct", buffer.position());
        fields(root, definition.fields);
        return root.children;
    }

    private void fields(Node parent, List<Definition.Field> fields) {
        for (Definition.Field field : fields) {
            if (field.versions.contains(version) && !field.taggedIn(version)) {
                parent.children.add(field(field, false));
            }
        }
        if (flexible) {
            tags(parent, fields);
        }
    }

    private void tags(Node parent, List<Definition.Field> fields) {
        Node section = new Node("", "tags", buffer.position());
        long count = uvarint();
        for (long i = 0; i < count; i++) {
            section.children.add(tag(fields));
        }
        section.value = count;
        end(section);
        // An empty tag section gets no node; its byte counts toward the enclosing structure.
        if (count > 0) {
            parent.children.add(section);
        }
    }

    private Node tag(List<Definition.Field> fields) {
        Node tag = new Node("", "tag", buffer.position());
        Node number = new Node("", "tagNumber", buffer.position());
        number.value = uvarint();
        end(number);
        Node size = new Node("", "tagSize", buffer.position());
        size.value = uvarint();
        end(size);
        tag.children.add(number);
        tag.children.add(size);
        int last = buffer.position() + (int) (long) size.value;
        Node content = null;
        for (Definition.Field field : fields) {
            if (field.versions.contains(version) && field.taggedIn(version) && field.tag == (long) number.value) {
                content = field(field, true);
            }
        }
        if (content == null) {
            content = new Node("", "raw", buffer.position());
            content.value = readBytes(last - buffer.position());
            end(content);
        }
        tag.children.add(content);
        require(buffer.position() == last, "tagged field size mismatch");
        end(tag);
        return tag;
    }

    private Node field(Definition.Field field, boolean tagged) {
        return field.array ? array(field)
                : field.isStruct() ? struct(field.name, field, !tagged && field.nullable.contains(version), tagged)
                : scalar(field.name, field);
    }

    private Node array(Definition.Field field) {
        Node array = new Node(field.name, "array", buffer.position());
        long count = flexible ? uvarint() - 1 : buffer.getInt();
        require(count >= 0 || field.nullable.contains(version), "null array " + field.name);
        array.value = count < 0 ? null : count;
        for (int i = 0; i < count; i++) {
            String index = Integer.toString(i);
            array.children.add(field.isStruct() ? struct(index, field, false, false) : scalar(index, field));
        }
        end(array);
        return array;
    }

    private Node struct(String name, Definition.Field field, boolean nullable, boolean tagged) {
        Node struct = new Node(name, "struct", buffer.position());
        // A nullable structure starts with a presence byte, which is a varint if the field is tagged.
        boolean present = true;
        if (nullable) {
            present = buffer.get() >= 0;
        } else if (tagged && field.nullable.contains(version)) {
            present = uvarint() != 0;
        }
        struct.value = present ? Boolean.TRUE : null;
        if (present) {
            fields(struct, field.struct);
        }
        end(struct);
        return struct;
    }

    private Node scalar(String name, Definition.Field field) {
        Node node = new Node(name, field.type, buffer.position());
        boolean compact = field.flexible.contains(version);
        node.value = switch (field.type) {
            case "bool" -> buffer.get() != 0;
            case "int8" -> (long) buffer.get();
            case "int16" -> (long) buffer.getShort();
            case "uint16" -> buffer.getShort() & 0xffffL;
            case "int32" -> (long) buffer.getInt();
            case "uint32" -> buffer.getInt() & 0xffffffffL;
            case "int64" -> buffer.getLong();
            case "float64" -> buffer.getDouble();
            case "uuid" -> readBytes(16);
            case "string" -> {
                byte[] text = readBytes(compact ? uvarint() - 1 : buffer.getShort());
                yield text == null ? null : utf8(text);
            }
            case "bytes", "records" -> readBytes(compact ? uvarint() - 1 : buffer.getInt());
            default -> throw new IllegalStateException("type " + field.type);
        };
        end(node);
        return node;
    }

    private long uvarint() {
        long value = 0;
        for (int shift = 0;; shift += 7) {
            byte next = buffer.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
    }

    private byte[] readBytes(long length) {
        if (length < 0) {
            return null;
        }
        byte[] bytes = Arrays.copyOfRange(buffer.array(), buffer.position(), buffer.position() + (int) length);
        buffer.position(buffer.position() + (int) length);
        return bytes;
    }

    private static String utf8(byte[] text) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text)).toString();
        } catch (CharacterCodingException e) {
            throw new IllegalStateException(e);
        }
    }

    private void end(Node node) {
        node.length = buffer.position() - node.offset;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException(message);
        }
    }
}
