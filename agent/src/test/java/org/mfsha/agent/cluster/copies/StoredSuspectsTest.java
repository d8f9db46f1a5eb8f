package org.mfsha.agent.cluster.copies;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.node.storage.StoredData;

class StoredSuspectsTest {
    @Test
    void readsStoredFile() throws IOException {
        assertThat(SuspectFile.in(StoredData.ROOT.resolve("0.8.0/data")).read())
                .containsExactly(
                        new SuspectCopies.Group(List.of("10.77.0.11:9422", "10.77.0.12:9422"), List.of(1L, 255L)));
    }
}
