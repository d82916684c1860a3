// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** A Kafka message definition (common/message/X.json in the jar), parsed independently of Kafka's generator. */
final class Definition {
    private static final JsonMapper MAPPER =
            JsonMapper.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();

    final String name;
    final Versions valid;
    final Versions flexible;
    final List<Field> fields;

    /** A field of a message or of a structure. */
    static final class Field {
        String name;
        /** The scalar or structure type name, without array brackets. */
        String type;
        boolean array;
        Versions versions;
        Versions nullable;
        Versions tagged;
        /** Flexible versions. Only the client ID, which is never compact, overrides the message's range. */
        Versions flexible;
        int tag;
        /** The members of a structure or of an array's element structure; null for scalars. */
        List<Field> struct;

        boolean taggedIn(int version) {
            return tag >= 0 && tagged.contains(version);
        }

        boolean isStruct() {
            return struct != null;
        }
    }

    private final Map<String, List<Field>> structs = new HashMap<>();

    private Definition(JsonNode root) {
        name = root.get("name").asText();
        valid = Versions.parse(text(root, "validVersions"), Versions.NONE);
        flexible = Versions.parse(text(root, "flexibleVersions"), Versions.NONE);
        // Common structures may contain forward references, so register all names before reading any fields.
        JsonNode common = root.path("commonStructs");
        for (JsonNode struct : common) {
            structs.put(struct.get("name").asText(), new ArrayList<>());
        }
        for (JsonNode struct : common) {
            structs.get(struct.get("name").asText()).addAll(readFields(struct));
        }
        fields = readFields(root);
    }

    /** Loads a definition from the loader's class path. Returns null if it does not exist. */
    static Definition load(ClassLoader loader, String name) throws IOException {
        try (InputStream in = loader.getResourceAsStream("common/message/" + name + ".json")) {
            return in == null ? null : new Definition(MAPPER.readTree(in));
        }
    }

    /** Returns the record key or value definitions in a Kafka server jar, by record type. */
    static Map<Integer, Definition> records(ZipFile jar, boolean keys) throws IOException {
        Map<Integer, Definition> found = new TreeMap<>();
        for (ZipEntry entry : Collections.list(jar.entries())) {
            if (!entry.getName().endsWith(".json")) {
                continue;
            }
            JsonNode root = MAPPER.readTree(jar.getInputStream(entry));
            String type = root.path("type").asText();
            if (keys ? type.equals("coordinator-key") : type.equals("coordinator-value") || type.equals("metadata")) {
                found.put(root.get("apiKey").asInt(), new Definition(root));
            }
        }
        return found;
    }

    private static String text(JsonNode node, String key) {
        return node.hasNonNull(key) ? node.get(key).asText() : null;
    }

    private List<Field> readFields(JsonNode parent) {
        List<Field> result = new ArrayList<>();
        for (JsonNode node : parent.path("fields")) {
            result.add(readField(node));
        }
        return result;
    }

    private Field readField(JsonNode node) {
        Field field = new Field();
        field.name = node.get("name").asText();
        String type = node.get("type").asText();
        field.array = type.startsWith("[]");
        field.type = field.array ? type.substring(2) : type;
        field.versions = Versions.parse(text(node, "versions"), Versions.NONE);
        field.nullable = Versions.parse(text(node, "nullableVersions"), Versions.NONE);
        field.tag = node.hasNonNull("tag") ? Integer.parseInt(node.get("tag").asText()) : -1;
        field.tagged = Versions.parse(text(node, "taggedVersions"), Versions.NONE);
        field.flexible = Versions.parse(text(node, "flexibleVersions"), flexible);
        if (Character.isUpperCase(field.type.charAt(0))) {
            List<Field> known = structs.get(field.type);
            if (known == null) {
                known = new ArrayList<>();
                structs.put(field.type, known);
                known.addAll(readFields(node));
            }
            field.struct = known;
        }
        return field;
    }

    /** Returns a signature of a version's wire layout, for comparing it between releases. */
    String layout(int version) {
        StringBuilder out = new StringBuilder();
        out.append(flexible.contains(version) ? "flexible" : "plain");
        layout(fields, version, out);
        return out.toString();
    }

    private static void layout(List<Field> fields, int version, StringBuilder out) {
        out.append('{');
        for (Field field : fields) {
            if (!field.versions.contains(version)) {
                continue;
            }
            if (field.taggedIn(version)) {
                out.append(field.tag).append('=');
            }
            out.append(field.array ? "[]" : "");
            out.append(field.isStruct() ? "" : field.type);
            out.append(field.nullable.contains(version) ? "?" : "");
            if (field.isStruct()) {
                layout(field.struct, version, out);
            }
            out.append(';');
        }
        out.append('}');
    }
}
