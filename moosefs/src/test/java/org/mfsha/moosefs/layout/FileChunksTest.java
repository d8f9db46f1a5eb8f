package org.mfsha.moosefs.layout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class FileChunksTest {
    @TempDir
    Path directory;

    private List<String> read(String section, byte[] content) throws IOException {
        List<String> found = new ArrayList<>();
        Path file = TestMetadataFiles.write(directory.resolve("saved"), 1, 7, Map.of(section, content));
        FileChunks.read(MetadataFile.open(file), new FileChunks.Visitor() {
            @Override
            public void file(long inode) {
                found.add("inode " + inode);
            }

            @Override
            public void chunk(long inode, long index, long chunk) {
                found.add(inode + "[" + index + "]=" + chunk);
            }
        });
        return found;
    }

    @Test
    void visitsOnlyFilesIncludingThoseInTheTrashAndDeletedOnes() throws IOException {
        assertThat(read("NODE 1.4", TestMetadataFiles.inodes(1, 2, 3, 4, 5, 6, 7, 8, 9)))
                .containsExactly("inode 1", "inode 8", "inode 9");
    }

    @Test
    void readsLastChunkOfImageOfSixTerabytes() throws IOException {
        int chunks = 100_000;
        ByteBuffer nodes =
                ByteBuffer.allocate(8 + 44 + 8 * chunks + 1).putInt(5).putInt(1);
        nodes.put((byte) 1).putInt(5).put(new byte[27]).putLong(0).putInt(chunks);
        nodes.putLong(70).put(new byte[8 * (chunks - 2)]).putLong(71);

        assertThat(read("NODE 1.4", nodes.array())).containsExactly("inode 5", "5[0]=70", "5[99999]=71");
    }

    @Test
    void rejectsUnknownLayout() {
        assertThatThrownBy(() -> read("NODE 9.9", new byte[9])).hasMessageContaining("unknown layout");
    }
}
