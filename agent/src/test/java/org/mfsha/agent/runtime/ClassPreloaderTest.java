package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;

final class ClassPreloaderTest {
    private static final String LAZILY_USED_CLASS = NodeId.class.getName();

    @Test
    void preloadedClassRemainsUsableAfterJarIsOverwritten(@TempDir Path directory) throws Exception {
        Path jar = directory.resolve("mfsha-core.jar");
        writeJar(jar);
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader())) {
            ClassPreloader.load(jar, loader);
            Files.writeString(jar, "another version, half written");

            assertThat(Class.forName(LAZILY_USED_CLASS, true, loader).getClassLoader())
                    .isEqualTo(loader);
        }
    }

    private static void writeJar(Path jar) throws Exception {
        String entry = LAZILY_USED_CLASS.replace('.', '/') + ".class";
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
                InputStream code = NodeId.class.getClassLoader().getResourceAsStream(entry)) {
            out.putNextEntry(new JarEntry(entry));
            code.transferTo(out);
            out.closeEntry();
        }
    }
}
