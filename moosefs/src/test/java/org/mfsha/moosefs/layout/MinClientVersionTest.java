package org.mfsha.moosefs.layout;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;
import org.mfsha.moosefs.wire.MooseVersion;

class MinClientVersionTest {
    @TempDir
    private Path directory;

    @Test
    void derivesMinimumFromErasureCodingVersionInStorageClassSection() throws IOException {
        assertThat(minClientVersion("SCLA 1.<", 0)).isEmpty();
        assertThat(minClientVersion("SCLA 1.<", 1)).contains(new MooseVersion(4, 0, 0));
        assertThat(minClientVersion("SCLA 1.<", 2)).contains(new MooseVersion(4, 26, 0));
    }

    @Test
    void returnsEmptyForOtherSectionLayouts() throws IOException {
        assertThat(minClientVersion("SCLA 1.6", 2)).isEmpty();
        assertThat(minClientVersion("SCLA 2.0", 2)).isEmpty();
        assertThat(minClientVersion("SESS 1.6", 2)).isEmpty();
    }

    private Optional<MooseVersion> minClientVersion(String section, int erasureCodingVersion) throws IOException {
        byte[] header = {0, 1, (byte) erasureCodingVersion};
        return MinClientVersion.of(
                MetadataFile.open(TestMetadataFiles.write(directory.resolve("base"), 1, 1, Map.of(section, header))));
    }
}
