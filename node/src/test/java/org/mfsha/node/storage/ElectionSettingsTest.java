package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ElectionSettingsTest {
    @TempDir
    private Path directory;

    @Test
    void settingsHashDependsOnVotersAndLeaseButNotOnVoterOrder() {
        long hash = electionSettings("a b c", 500).settingsHash();

        assertThat(electionSettings("c a b", 500).settingsHash()).isEqualTo(hash);
        assertThat(electionSettings("a b c", 501).settingsHash()).isNotEqualTo(hash);
        assertThat(electionSettings("a b d", 500).settingsHash()).isNotEqualTo(hash);
        assertThat(electionSettings("a b", 500).settingsHash()).isNotEqualTo(hash);
    }

    @Test
    void settingsSurviveRestart() throws IOException {
        var file = new ElectionSettingsFile(directory.resolve("election-settings"));
        assertThat(file.load()).isEmpty();
        file.save(electionSettings("a b c", 600_000));

        assertThat(new ElectionSettingsFile(file.path()).load()).contains(electionSettings("a b c", 600_000));
    }

    @Test
    void rejectsCorruptFile() throws IOException {
        var file = new ElectionSettingsFile(directory.resolve("election-settings"));
        file.save(electionSettings("a b c", 500));
        Files.writeString(file.path(), Files.readString(file.path()).replace("lease 500", "lease 600"));

        assertThatThrownBy(file::load).isInstanceOf(IOException.class).hasMessageContaining("file is corrupt");
    }

    private static ElectionSettings electionSettings(String voters, long leaseMillis) {
        return new ElectionSettings(List.of(voters.split(" ")), leaseMillis);
    }
}
