package org.mfsha.agent.runtime;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Loads all mfsha classes at startup. A standby first needs many of them during a takeover, possibly months later, when
 * an upgrade may have replaced its JAR files.
 */
final class ClassPreloader {
    private static final String PACKAGE = "org/mfsha/";
    private static final String SUFFIX = ".class";

    private ClassPreloader() {}

    /** Loads the mfsha classes from all JAR files on the class path. Class directories are skipped. */
    static void load() throws IOException {
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (Files.isRegularFile(Path.of(entry))) {
                load(Path.of(entry), ClassPreloader.class.getClassLoader());
            }
        }
    }

    static void load(Path file, ClassLoader loader) throws IOException {
        try (JarFile jar = new JarFile(file.toFile());
                Stream<JarEntry> entries = jar.stream()) {
            for (String name : entries.map(JarEntry::getName)
                    .filter(name -> name.startsWith(PACKAGE) && name.endsWith(SUFFIX))
                    .toList()) {
                load(name.substring(0, name.length() - SUFFIX.length()).replace('/', '.'), loader);
            }
        }
    }

    private static void load(String name, ClassLoader loader) throws IOException {
        try {
            Class.forName(name, false, loader);
        } catch (ClassNotFoundException e) {
            throw new IOException("the mfsha installation is incomplete: class " + name + " is missing", e);
        }
    }
}
