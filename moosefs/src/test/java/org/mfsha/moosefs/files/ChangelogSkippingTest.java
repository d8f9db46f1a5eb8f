package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that skipping finds the same end as parsing, so that a node reports only the entries that it can load. */
final class ChangelogSkippingTest {
    private static final long FIRST = 95;
    private static final List<String> DAMAGE =
            List.of("", "\0", "\r", "\n", "|", "7", ":", " ", "x", "\u00e4", "IDLE()#", "104: 5|A(", "0".repeat(20));

    private final SplittableRandom random = new SplittableRandom(1);

    @TempDir
    private Path directory;

    private static String lines(long first, long next) {
        var text = new StringBuilder();
        for (long version = first; version < next; version++) {
            text.append(version).append(": 5|ACCESS(1)\n");
        }
        return text.toString();
    }

    private Path write(String name, CharSequence text) throws IOException {
        Files.deleteIfExists(directory.resolve(name)); // ext4 would flush a file that is truncated and rewritten.
        return Files.writeString(directory.resolve(name), text, StandardCharsets.ISO_8859_1);
    }

    private Path writeDamaged(String name, long first) throws IOException {
        var text = new StringBuilder(lines(first, first + random.nextInt(2, 12)));
        for (int count = random.nextInt(3); count > 0; count--) {
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(3), DAMAGE.get(random.nextInt(DAMAGE.size())));
        }
        return write(name, text);
    }

    private static String outcome(List<Path> files, boolean skips) throws IOException {
        try (ChangelogMerger merger = ChangelogMerger.open(files, FIRST)) {
            try {
                if (skips) {
                    merger.skipToEnd();
                }
                while (merger.next().isPresent()) {
                    assertThat(skips).as("an entry remains after skipping").isFalse();
                }
                return merger.nextVersion() + " " + merger.malformedLine() + merger.filesWithPartialLine();
            } catch (MetadataException e) {
                return merger.nextVersion() + " " + e.getClass();
            }
        }
    }

    @Test
    void endsWhereParsingEndsInDamagedAndOverlappingFiles() throws IOException {
        for (int round = 0; round < 3_000; round++) {
            List<Path> files = new ArrayList<>(List.of(writeDamaged("first", FIRST)));
            for (int more = random.nextInt(3); more > 0; more--) {
                files.add(writeDamaged("more" + more, FIRST + random.nextInt(8)));
            }

            assertThat(outcome(files, true)).as("round %d", round).isEqualTo(outcome(files, false));
        }
    }

    @Test
    void passesTheEndsOfItsBuffers() throws IOException {
        List<Path> files = List.of(write("a", lines(FIRST, 30_000)), write("b", lines(1_000, 40_000)));

        assertThat(outcome(files, true)).isEqualTo(outcome(files, false)).startsWith("40000 ");
    }

    @Test
    void skipsOrdinaryEntryWithoutParsingIt() throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(write("a", lines(9, 12)))) {
            assertThat(reader.next()).isPresent();
            assertThat(reader.skip()).isTrue();
            assertThat(reader.next()).map(ChangelogEntry::version).contains(11L);
        }
    }
}
