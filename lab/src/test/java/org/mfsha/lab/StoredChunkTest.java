package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredChunkTest {
    @TempDir
    private Path disk;

    @Test
    void acceptsEqualCopiesWithDifferentHeadersAndIgnoresUnlistedCopy() throws IOException {
        assertThat(defect(Set.of("a", "b"), Map.of("a", copy(5120, 1), "b", copy(8192, 1), "c", copy(8192, 2))))
                .isEmpty();
    }

    @Test
    void reportsCopiesWithDifferentData() throws IOException {
        assertThat(defect(Set.of("a", "b"), Map.of("a", copy(8192, 1), "b", copy(8192, 2))))
                .startsWith("has copies with different data");
    }

    @Test
    void copiesOfASnapshotMayDifferByOneWriteOnly() throws IOException {
        Path torn = copy(8192, 2);
        var chunk = new StoredChunk("/snapshot1/file", "name", Set.of("a", "b"), Map.of("a", copy(8192, 1), "b", torn));
        assertThat(chunk.defect()).isEmpty();

        byte[] bytes = Files.readAllBytes(torn);
        bytes[bytes.length - 1] = 1;
        Files.write(torn, bytes);

        assertThat(chunk.defect()).isPresent();
    }

    @Test
    void reportsListedCopyThatIsNotOnTheDisk() throws IOException {
        assertThat(defect(Set.of("a", "b"), Map.of("a", copy(8192, 1)))).startsWith("has a false copy");
    }

    @Test
    void chunkWithoutCopyNeedsFourParts() throws IOException {
        Set<String> parts = Set.of("a part", "b part", "c part", "d part");
        Path file = copy(8192, 1);
        Map<String, Path> stored = parts.stream().collect(Collectors.toMap(part -> part, _ -> file));

        assertThat(defect(parts, stored)).isEmpty();
        assertThat(defect(Set.of("a part", "b part", "c part"), stored)).startsWith("has no valid copy");
    }

    private static String defect(Set<String> listed, Map<String, Path> stored) throws IOException {
        return new StoredChunk("file", "name", listed, stored).defect().orElse("");
    }

    private Path copy(int headerBytes, int firstByte) throws IOException {
        byte[] bytes = new byte[headerBytes + 65_536];
        bytes[headerBytes] = (byte) firstByte;
        return Files.write(Files.createTempFile(disk, "chunk", ".mfs"), bytes);
    }
}
