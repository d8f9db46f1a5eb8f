package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.History;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.status.LostStatus.Change;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.moosefs.takeover.LostChange;

final class LostVerbTest {
    @TempDir
    private Path directory;

    private History history;
    private LostVerb verb;

    @BeforeEach
    void open() throws IOException {
        history = History.open(directory);
        verb = new LostVerb("m1", history);
        history.add(takeover(4, "m2", "m1"));
        history.add(takeover(5, "m1", "m2"));
    }

    @Test
    void everyChangeIsListedWithWhatIsKnownOfIt() throws Exception {
        lose(
                4,
                new LostChange(
                        7,
                        1_700_000_000,
                        "MOVE",
                        Optional.of("/a"),
                        Optional.of("/b"),
                        "moved \"/a\" to \"/b\", inode 3"));

        assertThat(verb.run(Map.of("epoch", 4)))
                .containsEntry("epoch", 4L)
                .containsEntry("leader", "m2")
                .containsEntry("previousLeader", "m1")
                .containsEntry("count", 1L)
                .containsEntry(
                        "changes",
                        List.of(Map.of(
                                "version",
                                7L,
                                "time",
                                "2023-11-14T22:13:20Z",
                                "operation",
                                "MOVE",
                                "path",
                                "/a",
                                "target",
                                "/b",
                                "change",
                                "moved \"/a\" to \"/b\", inode 3")));
    }

    @Test
    void manyChangesAreToldInParts() throws Exception {
        lose(4, LongStream.rangeClosed(1, 12_000).mapToObj(LostVerbTest::change).toArray(LostChange[]::new));

        List<Object> all = new ArrayList<>();
        List<?> part;
        do {
            part = (List<?>) verb.run(Map.of("epoch", 4, "from", all.size())).get("changes");
            all.addAll(part);
        } while (!part.isEmpty());

        assertThat(all).hasSize(12_000).doesNotHaveDuplicates();
    }

    @Test
    void aChangeFoundTwiceIsListedOnceAndInOrder() throws Exception {
        lose(4, change(8), change(9));
        lose(4, change(7), change(8));

        assertThat(history.lostWith(4, 0, 100)).extracting(Change::version).containsExactly(7L, 8L, 9L);
    }

    @Test
    void anEpochNobodyKnowsIsAnError() {
        assertThatThrownBy(() -> verb.run(Map.of("epoch", 99)))
                .isInstanceOf(VerbException.class)
                .hasMessageContaining("m1 knows of no takeover with epoch 99")
                .hasMessageContaining("mfsha history");
    }

    @Test
    void aTakeoverThatLostNothingIsAnErrorThatSaysWhoElseToAsk() {
        assertThatThrownBy(() -> verb.run(Map.of("epoch", 5)))
                .isInstanceOf(VerbException.class)
                .hasMessageContaining("no change is known on m1 to be lost with epoch 5")
                .hasMessageContaining("ask there")
                .hasMessageContaining("m2");
        assertThatThrownBy(() -> verb.run(Map.of("epoch", 4)))
                .isInstanceOf(VerbException.class)
                .hasMessageNotContaining("ask there");
    }

    @Test
    void nonsenseIsAnError() {
        assertThatThrownBy(() -> verb.run(Map.of("epoch", "four"))).isInstanceOf(VerbException.class);
    }

    private static TakeoverRecord takeover(long epoch, String leader, String previousLeader) {
        return new TakeoverRecord(
                epoch,
                leader,
                Optional.of(previousLeader),
                "lease-lost",
                Instant.ofEpochMilli(1),
                Optional.of(Instant.ofEpochMilli(2)),
                List.of(),
                List.of(),
                0,
                false,
                Optional.empty());
    }

    private void lose(long epoch, LostChange... changes) throws IOException {
        history.lost(epoch, List.of(changes));
    }

    private static LostChange change(long version) {
        return new LostChange(version, 5, "ACCESS", Optional.empty(), Optional.empty(), "read " + version);
    }
}
