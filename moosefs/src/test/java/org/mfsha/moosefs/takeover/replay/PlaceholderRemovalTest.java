package org.mfsha.moosefs.takeover.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class PlaceholderRemovalTest {
    @TempDir
    Path directory;

    /** Writes a checkpoint with one chunkserver for each port, between two other sections. */
    private Path checkpoint(String name, String layout, int... ports) throws IOException {
        ByteBuffer list = ByteBuffer.allocate(4 + 13 * ports.length).putInt(ports.length);
        for (int port : ports) {
            list.putInt(0x0a000001)
                    .putShort((short) port)
                    .putShort((short) port)
                    .put((byte) 1)
                    .putInt(7);
        }
        var sections = Map.of("AAAA 1.0", new byte[] {1}, "CSDB " + layout, list.array(), "ZZZZ 1.0", new byte[] {2});
        return TestMetadataFiles.write(directory.resolve(name), 5, 6, new TreeMap<>(sections));
    }

    @Test
    void removesOnlyThePlaceholdersAndLeavesOtherLinksUnchanged() throws IOException {
        Path file = checkpoint("file", "1.3", 0, 9422, 0, 9423);
        Path link = Files.createLink(directory.resolve("link"), file);

        assertThat(PlaceholderRemoval.apply(file)).isTrue();

        assertThat(file).hasSameBinaryContentAs(checkpoint("expected", "1.3", 9422, 9423));
        assertThat(link).hasSameBinaryContentAs(checkpoint("original", "1.3", 0, 9422, 0, 9423));
    }

    @Test
    void doesNotCopyACheckpointWithoutPlaceholders() throws IOException {
        Path file = checkpoint("file", "1.3", 9422);
        Path link = Files.createLink(directory.resolve("link"), file);

        assertThat(PlaceholderRemoval.apply(file)).isTrue();

        assertThat(Files.isSameFile(file, link)).isTrue();
    }

    @Test
    void reportsAnUnknownLayoutAndChangesNothing() throws IOException {
        Path file = checkpoint("file", "1.9", 0);

        assertThat(PlaceholderRemoval.apply(file)).isFalse();

        assertThat(file).hasSameBinaryContentAs(checkpoint("original", "1.9", 0));
    }
}
