package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.storage.StoredData;

class BackupStatusTest {
    private static final Instant AT = Instant.parse("2027-01-08T12:00:00Z");
    private static final BackupStatus BACKUP = new BackupStatus("m2", AT, 53, "/var/backups/mfsha");

    @Test
    void readsWhatItOrAnEarlierReleaseHasWritten(@TempDir Path data) throws IOException {
        assertThat(BackupStatus.read(data)).isEmpty();

        BACKUP.write(data);

        assertThat(BackupStatus.read(data)).contains(BACKUP);
        assertThat(BackupStatus.read(StoredData.ROOT.resolve("0.8.0/data"))).contains(BACKUP);
    }

    @Test
    void isOverdueAfterMoreThanADay() {
        assertThat(BACKUP.describeAge(AT.minusSeconds(90))).isEqualTo("0 min");
        assertThat(BACKUP.overdue(AT.plus(Duration.ofHours(26)))).isEmpty();
        assertThat(BACKUP.overdue(AT.plus(Duration.ofHours(27))).orElseThrow().message())
                .contains("27 hours old", "`mfsha backup /var/backups/mfsha` on m2");
    }
}
