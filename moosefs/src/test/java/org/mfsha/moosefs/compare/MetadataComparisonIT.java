package org.mfsha.moosefs.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Layout;
import org.mfsha.moosefs.testing.SampleFileSystem;
import org.mfsha.moosefs.testing.TestMetadataFiles;

@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MetadataComparisonIT {
    /** Length in bytes of each section when it has no records. */
    private static final Map<String, Long> EMPTY_SECTION_BYTES =
            Map.of("FREE", 4L, "QUOT", 4L, "CSDB", 4L, "OPEN", 8L, "XATR", 9L, "PLCK", 37L, "SESS", 195L, "CHNK", 25L);

    private Path directory;
    private SampleFileSystem fileSystem;
    private MetadataFile saved;

    @BeforeAll
    void createFileSystem(@TempDir Path temporary) throws Exception {
        directory = temporary;
        fileSystem = SampleFileSystem.create(directory);
        saved = fileSystem.saved("saved");
    }

    @Test
    void comparesAllChunksOfHugeSparseFile() throws Exception {
        int chunks = 4_200_000;
        ByteBuffer nodes = ByteBuffer.allocate(53 + chunks * Long.BYTES);
        nodes.putInt(2).putInt(1).put((byte) 1).putInt(2).put(new byte[35]).putInt(chunks);
        MetadataFile leader = file("sparse", Map.of("NODE 1.4", nodes.array()));
        nodes.put(nodes.capacity() - 2, (byte) 1);
        MetadataFile changed = file("last-chunk", Map.of("NODE 1.4", nodes.array()));

        assertThat(MetadataComparison.of(leader, leader).isEqual()).isTrue();
        assertThat(MetadataComparison.of(leader, changed).divergences())
                .singleElement()
                .satisfies(divergence -> assertThat(divergence.format()).contains("inode 2"));
    }

    @Test
    void findsOneDifferenceAmongMoreRecordsWithOneKeyThanFitIntoMemory() throws Exception {
        int count = 50_000;
        ByteBuffer free = ByteBuffer.allocate(4 + count * 8).putInt(count);
        IntStream.range(0, count).forEach(time -> free.putInt(7).putInt(time));
        MetadataFile leader = file("one-key", Map.of("FREE 1.0", free.array()));
        MetadataFile changed =
                file("one-time", Map.of("FREE 1.0", free.putInt(8, count).array()));

        assertThat(MetadataComparison.of(leader, changed).divergences())
                .singleElement()
                .matches(divergence -> divergence.records() == 1 && !divergence.truncated());
    }

    @Test
    void fileEqualsItselfAndNoSectionIsSkipped() throws Exception {
        ComparisonResult comparison = MetadataComparison.of(saved, saved);

        assertThat(comparison.isEqual()).isTrue();
        assertThat(comparison.skipped()).isEmpty();
        assertThat(comparison.sections())
                .containsExactlyElementsOf(saved.sections().stream()
                        .map(MetadataFile.Section::name)
                        .toList());
        assertThat(saved.sections())
                .allSatisfy(section -> assertThat(Layout.of(section)).isPresent());
    }

    @Test
    void detectsFlippedBitInEveryByteExceptFieldsThatReplayDoesNotReproduce() throws Exception {
        byte[] bytes = Files.readAllBytes(saved.path());
        Path altered = Files.write(directory.resolve("altered"), bytes);
        try (FileChannel file = FileChannel.open(altered, StandardOpenOption.WRITE)) {
            for (MetadataFile.Section section : saved.sections()) {
                assertThat(section.lengthBytes())
                        .as(section.name())
                        .isGreaterThan(EMPTY_SECTION_BYTES.getOrDefault(section.name(), 17L));
                Set<Integer> undetected = new HashSet<>();
                for (int i = 0; i < section.lengthBytes(); i++) {
                    int offset = (int) section.offset() + i;
                    file.write(ByteBuffer.wrap(new byte[] {(byte) (bytes[offset] ^ 1)}), offset);
                    if (!isDetected(section, MetadataFile.open(altered))) {
                        undetected.add(i);
                    }
                    file.write(ByteBuffer.wrap(bytes, offset, 1), offset);
                }
                assertThat(undetected).as(section.name()).isEqualTo(volatileBytes(section));
            }
        }
    }

    /**
     * Returns whether the comparison detects the alteration. An exception for a corrupt structure counts as detection.
     */
    private boolean isDetected(MetadataFile.Section section, MetadataFile altered) throws IOException {
        try {
            return MetadataComparison.compareSection(saved, section, altered, section, Set.of())
                    .isPresent();
        } catch (MetadataException e) {
            return true;
        }
    }

    private Set<Integer> volatileBytes(MetadataFile.Section section) throws IOException {
        BitSet bytes = new BitSet();
        byte[] content = Files.readAllBytes(saved.path());
        ByteBuffer in = ByteBuffer.wrap(content, (int) section.offset(), (int) section.lengthBytes())
                .slice();
        // The loops include the end marker, which is a record with id 0.
        if (section.name().equals("SESS")) {
            int offset = 6;
            int counters = 8 * in.getShort(4); // for the current and the previous hour
            for (int id = 1; id != 0; offset += 61 + counters + in.getInt(offset + 12)) {
                id = in.getInt(offset);
                bytes.set(offset + 57, offset + 61 + counters); // disconnection time and counters
            }
        }
        if (section.name().equals("FLCK")) {
            for (int offset = 16; offset < section.lengthBytes(); offset += 17) {
                bytes.set(offset); // lock type (shared or exclusive)
            }
        }
        if (section.name().equals("PLCK")) {
            for (int offset = 16; offset < section.lengthBytes(); offset += 37) {
                bytes.set(offset, offset + 4); // process id, which may come from a masked lock
            }
        }
        if (section.name().equals("CHNK")) {
            int offset = 8;
            for (long id = 1; id != 0; ) {
                id = in.getLong(offset);
                bytes.set(offset + 12, offset + 16); // lock expiry time
                offset += 17;
                if (section.format() >= 0x12) {
                    int classes = in.get(offset);
                    offset += 1 + 4 * classes + (classes > 1 ? 1 : 0);
                }
            }
        }
        return Set.copyOf(bytes.stream().boxed().toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    CREATE(1,dir,2,511,18,0,0,0):2 | CREATE(1,dir,2,448,18,0,0,0):2 | NODE | inode 2: mode is 0700 on \
                    this node but 0755 on the leader
                    CREATE(1,dir,2,511,18,0,0,0):2 | CREATE(1,bin,2,511,18,0,0,0):2 | EDGE | in directory 1, inode 2: \
                    name is 'bin' on this node but 'dir' on the leader
                    CREATE(1,device,5,384,18,0,0,2049):6 | CREATE(1,device,5,384,18,0,0,2050):6 | NODE | inode 6: \
                    device is 2050 on this node but 2049 on the leader
                    SETXATTR(3,user.a,value,0) | SETXATTR(3,user.b,value,0) | XATR | attribute 'user.a' exists only on \
                    the leader
                    SETACL(3,420,0,1,6,4,4,7,1,1,%00%00%03%EA%00%05%00%00%00d%00%04) | \
                    SETACL(3,420,0,1,6,4,4,5,1,1,%00%00%03%EA%00%05%00%00%00d%00%04) | PACL | mask is 05 on this node \
                    but 07 on the leader
                    QUOTA(2,0,19,0,100,1000,1000000,0,0,0,0,0,0) | QUOTA(2,0,19,0,101,1000,1000000,0,0,0,0,0,0) | QUOT \
                    | inode 2: inodes (soft) is 101 on this node but 100 on the leader
                    ACQUIRE(2,3) | ACQUIRE(2,2) | OPEN | session 2, open inode 2 exists only on this node
                    FLOCK(3,1,99,W) | FLOCK(3,1,97,W) | FLCK | inode 3, owner 99, session 1 exists only on the leader
                    POSIXLOCK(3,1,98,W,0,50,4711) | POSIXLOCK(3,1,98,W,0,51,4711) | PLCK | end is 51 on this node but \
                    50 on the leader
                    CSDBOP(0,2130706434,9422,0) | CSDBOP(0,2130706434,9423,0) | CSDB | chunkserver 127.0.0.2, port \
                    9422 exists only on the leader
                    SCSET(scA,1,W1,K1,A1,1,0,0,1,0,0,0,1,0,0,0,1,0,0,0):10 | \
                    SCSET(scB,1,W1,K1,A1,1,0,0,1,0,0,0,1,0,0,0,1,0,0,0):10 | SCLA | storage class 10: name is 'scB' on \
                    this node but 'scA' on the leader
                    SCSET(scA,1,1,two %28copies%29,0,0,C(0:0:0),K(2:0:255),A(1:0:65:255),T(1:0:0:255),1,(1:24:0),0,0,C0\
                    ,C0,FF,FF):5 | SCSET(scA,1,1,two \
                    %28copies%29,0,0,C(0:0:0),K(2:0:255),A(1:0:66:255),T(1:0:0:255),1,(1:24:0),0,0,C0,C0,FF,FF):5 | \
                    SCLA | storage class 5: erasure coding for archive is 66 on this node but 65 on the leader
                    PATADD(*.tmp,4294967295,5,128,6,0,24,8,1) | PATADD(*.tmp,4294967295,5,128,6,0,25,8,1) | PATT | \
                    pattern '*.tmp': trash time is 25 on this node but 24 on the leader
                    SETSCLASS(9,0,1,5,0):1,0,0 | SETSCLASS(9,0,1,2,0):1,0,0 | CHNK | chunk 1: files is
                    WRITE(3,1,1,0):2 | WRITE(3,2,1,0):2 | NODE | inode 3: length is 134217728 on this node but \
                    67108864 on the leader
                    UNLOCK(1) | SETVERSION(1,7) | CHNK | chunk 1: version is 7 on this node but 1 on the leader
                    UNLINK(2,nothing):7 | ACCESS(7) | FREE | free inode 7 exists only on the leader
                    SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/b):2 | \
                    SESADD(#77,1,8,0000,0,0,999,999,1,9,0,4294967295,0x00000000,2130706433,/mnt/c):2 | SESS | session \
                    2: info is '/mnt/c' on this node but '/mnt/b' on the leader
                    """)
    void detectsAndDescribesDifferenceCausedByOneReplacedChangelogEntry(
            String entry, String replacement, String section, String expectedMessage) throws Exception {
        assumeTrue(fileSystem.contains(entry), "the entry does not apply to the installed MooseFS version");
        MetadataFile rebuilt =
                fileSystem.savedWith("with-" + Integer.toHexString(replacement.hashCode()), entry, replacement);

        ComparisonResult comparison = MetadataComparison.of(saved, rebuilt);

        assertThat(comparison.divergences())
                .filteredOn(each -> each.section().equals(section))
                .singleElement()
                .satisfies(divergence -> assertThat(divergence.format()).contains(expectedMessage));
    }

    @Test
    void ignoresRecordOrderButDetectsDuplicateRecord() throws Exception {
        MetadataFile leader = withOpenFiles("order", 1, 10, 1, 11, 2, 10);

        assertThat(MetadataComparison.of(leader, withOpenFiles("other", 2, 10, 1, 10, 1, 11))
                        .isEqual())
                .isTrue();
        assertThat(MetadataComparison.of(leader, withOpenFiles("twice", 2, 10, 1, 10, 1, 11, 1, 11))
                        .isEqual())
                .isFalse();
    }

    @Test
    void toleratesExtraSessionInRebuiltFileButNotInLeadersFile() throws Exception {
        MetadataFile closed = withSessions("closed", 1, 3);
        MetadataFile all = withSessions("all", 1, 2, 3);

        assertThat(MetadataComparison.of(closed, all).isEqual()).isTrue();
        assertThat(MetadataComparison.of(all, closed).divergences())
                .singleElement()
                .satisfies(
                        divergence -> assertThat(divergence.format()).contains("session 2 exists only on the leader"));
    }

    @Test
    void reportsLowerBoundWhenTooManyRecordsDiffer() throws Exception {
        int[] some = IntStream.range(0, 1_200_000).map(i -> i + 1).toArray();
        int[] others = IntStream.range(0, 1_200_000).map(i -> i + 2).toArray();

        ComparisonResult comparison =
                MetadataComparison.of(withOpenFiles("some", some), withOpenFiles("others", others));

        assertThat(comparison.divergences()).singleElement().satisfies(divergence -> {
            assertThat(divergence.truncated()).isTrue();
            assertThat(divergence.records()).isBetween(1_000, 1_200_000);
            assertThat(divergence.format()).startsWith("section OPEN: at least ");
        });
    }

    @Test
    void reportsSectionThatExistsInOnlyOneFile() throws Exception {
        MetadataFile with = withSessions("with", 1);
        MetadataFile without = file("without", Map.of());

        assertThat(MetadataComparison.of(with, without).divergences())
                .singleElement()
                .satisfies(divergence ->
                        assertThat(divergence.format()).contains("the whole section exists only on the leader"));
        assertThat(MetadataComparison.of(without, with).isEqual()).isFalse();
    }

    @Test
    void skipsSectionWithUnknownLayoutUnlessItsBytesAreIdentical() throws Exception {
        MetadataFile one = file("one", Map.of("OPEN 9.0", new byte[] {1, 2, 3}));
        MetadataFile same = file("same", Map.of("OPEN 9.0", new byte[] {1, 2, 3}));
        MetadataFile other = file("other", Map.of("OPEN 9.0", new byte[] {1, 2, 4}));

        assertThat(MetadataComparison.of(one, same).sections()).containsExactly("OPEN");
        assertThat(MetadataComparison.of(one, other).isEqual()).isTrue();
        assertThat(MetadataComparison.of(one, other).sections()).isEmpty();
        assertThat(MetadataComparison.of(one, other).skipped()).containsExactly("OPEN (layout 9.0)");
    }

    @Test
    void refusesToCompareFilesWithDifferentVersionOrMetadataId() throws Exception {
        MetadataFile one = MetadataFile.open(TestMetadataFiles.write(directory.resolve("v7"), 7, 1, Map.of()));
        MetadataFile later = MetadataFile.open(TestMetadataFiles.write(directory.resolve("v8"), 8, 1, Map.of()));
        MetadataFile otherInstallation =
                MetadataFile.open(TestMetadataFiles.write(directory.resolve("f7"), 7, 2, Map.of()));

        assertThatThrownBy(() -> MetadataComparison.of(one, later)).hasMessageContaining("version and id must match");
        assertThatThrownBy(() -> MetadataComparison.of(one, otherInstallation))
                .hasMessageContaining("version and id must match");
    }

    private MetadataFile withOpenFiles(String name, int... pairs) throws IOException {
        return file(name, Map.of("OPEN 1.0", TestMetadataFiles.openFiles(pairs)));
    }

    private MetadataFile withSessions(String name, int... ids) throws IOException {
        return file(name, Map.of("SESS 1.5", TestMetadataFiles.sessions(ids)));
    }

    private MetadataFile file(String name, Map<String, byte[]> sections) throws IOException {
        return MetadataFile.open(
                TestMetadataFiles.write(directory.resolve("file-" + name), 7, 1, new LinkedHashMap<>(sections)));
    }
}
