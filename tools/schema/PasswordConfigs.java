/* SPDX-License-Identifier: GPL-2.0-or-later */

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.TreeSet;
import java.util.jar.JarFile;
import org.apache.kafka.common.config.ConfigDef;

/** Prints the names of all configs of type PASSWORD that the Kafka jars on the class path define. */
public class PasswordConfigs {
    private static final TreeSet<String> names = new TreeSet<>();

    public static void main(String[] args) throws Exception {
        for (String path : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (path.endsWith(".jar")) {
                try (JarFile jar = new JarFile(path)) {
                    Collections.list(jar.entries()).forEach(entry -> scanClass(entry.getName()));
                }
            }
        }
        names.forEach(System.out::println);
    }

    /** Scans the ConfigDefs that a class exposes through static fields and static methods without parameters. */
    private static void scanClass(String file) {
        if (!file.matches("(org/apache/kafka|kafka)/.*\\.class")) {
            return;
        }
        try {
            Class<?> type = Class.forName(file.replace('/', '.').replace(".class", ""), false,
                    PasswordConfigs.class.getClassLoader());
            for (Field field : type.getDeclaredFields()) {
                if (field.getType() == ConfigDef.class && Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    collectPasswords((ConfigDef) field.get(null));
                }
            }
            for (Method method : type.getDeclaredMethods()) {
                if (method.getReturnType() == ConfigDef.class && method.getParameterCount() == 0
                        && Modifier.isStatic(method.getModifiers())) {
                    method.setAccessible(true);
                    collectPasswords((ConfigDef) method.invoke(null));
                }
            }
        } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
            // Skip classes with missing dependencies: Kafka cannot be using their configs either.
        }
    }

    private static void collectPasswords(ConfigDef definition) {
        if (definition != null) {
            definition.configKeys().values().stream().filter(key -> key.type == ConfigDef.Type.PASSWORD)
                    .forEach(key -> names.add(key.name));
        }
    }
}
