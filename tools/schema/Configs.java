/* SPDX-License-Identifier: GPL-2.0-or-later */

import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collections;
import java.util.TreeSet;
import java.util.jar.JarFile;
import org.apache.kafka.common.config.ConfigDef;

/** Prints each config that the Kafka jars on the class path define, followed by a tab and "password" or "plain". */
public class Configs {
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
                    Configs.class.getClassLoader());
            for (Field field : type.getDeclaredFields()) {
                if (ConfigDef.class.isAssignableFrom(field.getType()) && Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    collect((ConfigDef) field.get(null));
                }
            }
            for (Method method : type.getDeclaredMethods()) {
                if (method.getReturnType() == ConfigDef.class && method.getParameterCount() == 0
                        && Modifier.isStatic(method.getModifiers())) {
                    method.setAccessible(true);
                    collect((ConfigDef) method.invoke(null));
                }
            }
        } catch (ReflectiveOperationException | LinkageError | RuntimeException e) {
            // Skip classes with missing dependencies: Kafka cannot be using their configs either.
        }
    }

    private static void collect(ConfigDef definition) {
        if (definition != null) {
            definition.configKeys().values()
                    .forEach(key -> names.add(key.name + (key.type == ConfigDef.Type.PASSWORD ? "\tpassword" : "\tplain")));
        }
    }
}
