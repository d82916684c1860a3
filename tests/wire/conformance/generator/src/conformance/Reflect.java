// SPDX-License-Identifier: GPL-2.0-or-later
package conformance;

import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Accesses Kafka's generated classes by reflection, so that the generator needs no per-API code. */
final class Reflect {
    private static final Map<String, Method> SETTERS = new HashMap<>();
    private static final List<String> RECORD_PACKAGES = List.of("common.metadata", "coordinator.group.generated",
            "coordinator.share.generated", "coordinator.transaction.generated",
            "server.log.remote.metadata.storage.generated");

    private Reflect() {
    }

    /** The class of a message, or of the key or value of a record. */
    static Class<?> dataClass(String message) {
        for (String packageName : RECORD_PACKAGES) {
            try {
                return Class.forName("org.apache.kafka." + packageName + "." + message);
            } catch (ClassNotFoundException e) {
                // Try the next package.
            }
        }
        return find("org.apache.kafka.common.message." + message + "Data");
    }

    static Class<?> find(String name) {
        try {
            return Class.forName(name);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    static Object create(Class<?> type) {
        try {
            return type.getConstructor().newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a field's setter, whose parameter type is the field's Java type. */
    static Method setter(Class<?> type, String field) {
        // A few field names in the definitions start with a lowercase letter.
        String setterName = "set" + Character.toUpperCase(field.charAt(0)) + field.substring(1);
        return SETTERS.computeIfAbsent(type.getName() + "." + setterName, key -> {
            for (Method method : type.getMethods()) {
                if (method.getName().equals(setterName) && method.getParameterCount() == 1) {
                    return method;
                }
            }
            throw new IllegalStateException("no setter for " + key);
        });
    }

    static Object get(Object object, String field) {
        try {
            return object.getClass().getMethod(lowerFirst(field)).invoke(object);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    static Object call(Method method, Object object, Object... arguments) {
        try {
            return method.invoke(object, arguments);
        } catch (InvocationTargetException e) {
            throw new IllegalStateException(e.getCause());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    static List<RawTaggedField> unknownTags(Object message) {
        return ((Message) message).unknownTaggedFields();
    }

    /** Converts a field name to the form used by Kafka's getters and JSON keys. */
    static String lowerFirst(String name) {
        return Character.toLowerCase(name.charAt(0)) + name.substring(1);
    }
}
