package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OpenInodesTest {
    private record Pair(long session, long inode) {}

    @Test
    void matchesReferenceSetAfterRandomOperations() {
        var random = new Random(4);
        var inodes = new OpenInodes();
        Set<Pair> pairs = new HashSet<>();
        long firstSession = 1;
        for (int i = 0; i < 200_000; i++) {
            var pair = new Pair(firstSession + random.nextInt(20), 1 + random.nextInt(2_000));
            if (random.nextInt(10_000) == 0) {
                long removedSession = firstSession++;
                inodes.removeSession(removedSession);
                pairs.removeIf(held -> held.session() == removedSession);
            } else if (random.nextInt(100) < 60) {
                inodes.open(pair.session(), pair.inode());
                pairs.add(pair);
            } else {
                inodes.close(pair.session(), pair.inode());
                pairs.remove(pair);
            }
        }
        for (long inode = 1; inode <= 2_000; inode++) {
            long currentInode = inode;
            assertThat(inodes.sessionsHolding(inode)).isEqualTo((int)
                    pairs.stream().filter(pair -> pair.inode() == currentInode).count());
        }
    }

    /**
     * Opens millions of files until the table reports that it is full, in a heap that a table of objects would exhaust
     * at half a million.
     */
    static final class ManyOpenFiles {
        private ManyOpenFiles() {}

        public static void main(String[] arguments) {
            var inodes = new OpenInodes();
            for (long inode = 1; inode <= 3_000_000; inode++) {
                inodes.open(1 + inode % 100, inode);
            }
            boolean tracked = inodes.sessionsHolding(2_999_999) == 1;
            long nextInode = 3_000_001;
            while (inodes.open(1, nextInode)) {
                nextInode++;
            }
            System.exit(tracked && nextInode == 4_000_001 ? 0 : 1);
        }
    }

    @Test
    void tracksMillionsOfOpenFilesInSmallHeap() throws Exception {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        Process smallHeapJvm = new ProcessBuilder(List.of(
                        java.toString(),
                        "-Xmx128m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ManyOpenFiles.class.getName()))
                .inheritIO()
                .start();

        assertThat(smallHeapJvm.waitFor()).isZero();
    }
}
