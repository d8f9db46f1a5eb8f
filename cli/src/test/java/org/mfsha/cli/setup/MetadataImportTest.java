package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.installation.ImportPermit;

final class MetadataImportTest {
    @Test
    void warningAboutTheNetworkDoesNotHideTheLossOfData(@TempDir Path data, @TempDir Path installation)
            throws IOException {
        Files.writeString(installation.resolve("metadata.mfs"), "MFSM 2.0");
        var permit = new ImportPermit(data, installation);
        assertThat(MetadataImport.warning(Optional.empty(), permit)).isEmpty();

        permit.revoke();

        assertThat(MetadataImport.warning(Optional.of("Edit the file."), permit).orElseThrow())
                .containsSubsequence("Edit the file.", "OUTDATED");
    }
}
