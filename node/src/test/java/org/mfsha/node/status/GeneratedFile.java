package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps a committed document equal to the text that a test generates. */
public final class GeneratedFile {
    private GeneratedFile() {}

    /** Rewrites the file unless the environment variable CI is set, and then asserts that it has the given text. */
    public static void assertCurrent(Path file, String text) throws IOException {
        if (System.getenv("CI") == null && !Files.readString(file).equals(text)) {
            Files.writeString(file, text);
        }
        assertThat(file)
                .as("%s is out of date: run this test with the environment variable CI unset, and commit it", file)
                .hasContent(text);
    }
}
