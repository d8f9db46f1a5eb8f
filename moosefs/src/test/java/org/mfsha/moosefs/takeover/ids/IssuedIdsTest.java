package org.mfsha.moosefs.takeover.ids;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class IssuedIdsTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            ACCESS(2); 3
            CREATE(1,a,1,420,18,0,0,0):9; 9
            UNDEL(2); 4
            SNAPSHOT(2,1,b,0,0,0,[0],18):7,0,0,2,0,5; 10
            CREATE[1,a]; 4
            TMPFILE(1,420):4; 4
            """)
    void reservesTheInodeNumbersThatAnEntryMayHaveIssued(String operation, long highestInode) throws IOException {
        MetadataFile checkpoint = MetadataFile.open(TestMetadataFiles.write(
                directory.resolve("source"), 1, 1, Map.of("NODE 1.4", TestMetadataFiles.inodes(1, 2, 3))));
        var issued = new IssuedIds();
        issued.add(checkpoint);

        issued.add(new ChangelogEntry(1, "5|" + operation));

        assertThat(issued.reserveIn(checkpoint, directory.resolve("target"), 1_000))
                .isTrue();
        MetadataFile reserved = MetadataFile.open(directory.resolve("target"));
        try (var nodes =
                new DataInputStream(reserved.open(reserved.section("NODE").orElseThrow()))) {
            assertThat((long) nodes.readInt()).isEqualTo(highestInode + IssuedIds.SPARE_INODES);
        }
    }
}
