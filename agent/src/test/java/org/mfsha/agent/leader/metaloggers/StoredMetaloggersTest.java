package org.mfsha.agent.leader.metaloggers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.storage.StoredData;

class StoredMetaloggersTest {
    @Test
    void readsStoredFile() {
        assertThat(new MetaloggerFile(StoredData.ROOT.resolve("0.8.0/data")).load())
                .containsExactly(new KnownMetalogger(
                        "10.77.0.31", List.of(40_000), new Position(3, 53), Instant.parse("2027-01-08T12:00:00Z")));
    }
}
