package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.TakeoverHistory;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.LostChangeList.Change;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;

final class LostChangesOperationTest {
    @TempDir
    private Path directory;

    private TakeoverHistory history;
    private LostChangesOperation operation;

    @BeforeEach
    void open() throws IOException {
        history = TakeoverHistory.open(directory);
        operation = new LostChangesOperation("m1", history);
        history.add(takeover(4, "m2", "m1"));
        history.add(takeover(5, "m1", "m2"));
    }

    @Test
    void listsLostChangeWithAllDetails() throws Exception {
        recordLost(
                4,
                new LostChange(
                        7,
                        1_700_000_000,
                        "MOVE",
                        Optional.of("/a"),
                        Optional.of("/b"),
                        "moved \"/a\" to \"/b\", inode 3"));

        assertThat(RecordJson.toMap(page(4, 0)))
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
                                "description",
                                "moved \"/a\" to \"/b\", inode 3")));
    }

    @Test
    void returnsLongListInPages() throws Exception {
        recordLost(
                4,
                LongStream.rangeClosed(1, 12_000)
                        .mapToObj(LostChangesOperationTest::change)
                        .toArray(LostChange[]::new));

        List<Object> all = new ArrayList<>();
        List<?> page;
        do {
            page = page(4, all.size()).changes();
            all.addAll(page);
        } while (!page.isEmpty());

        assertThat(all).hasSize(12_000).doesNotHaveDuplicates();
    }

    @Test
    void deduplicatesAndSortsLostChanges() throws Exception {
        recordLost(4, change(8), change(9));
        recordLost(4, change(7), change(8));

        assertThat(history.lostEntries(4, 0, 100)).extracting(Change::version).containsExactly(7L, 8L, 9L);
    }

    @Test
    void failsForUnknownEpoch() {
        assertThatThrownBy(() -> page(99, 0))
                .isInstanceOf(OperationException.class)
                .hasMessageContaining("m1 has no record of a takeover in epoch 99")
                .hasMessageContaining("mfsha history");
    }

    @Test
    void failsWithoutLostChangesAndRefersToPreviousLeader() {
        assertThatThrownBy(() -> page(5, 0))
                .isInstanceOf(OperationException.class)
                .hasMessageContaining("m1 has no record of changelog entries lost in the takeover of epoch 5")
                .hasMessageContaining("run this command on")
                .hasMessageContaining("m2");
        assertThatThrownBy(() -> page(4, 0))
                .isInstanceOf(OperationException.class)
                .hasMessageNotContaining("run this command on");
    }

    @Test
    void rejectsNegativeOffset() {
        assertThatThrownBy(() -> page(4, -1)).isInstanceOf(IllegalArgumentException.class);
    }

    private LostChangeList page(long epoch, long from) throws OperationException {
        return operation.run(new Api.LostChanges(epoch, from), Caller.LOCAL);
    }

    private static TakeoverRecord takeover(long epoch, String leader, String previousLeader) {
        return TakeoverRecords.of(epoch, leader, Optional.of(previousLeader), "lease-lost", false);
    }

    private void recordLost(long epoch, LostChange... changes) throws IOException {
        history.recordLoss(epoch, List.of(changes));
    }

    private static LostChange change(long version) {
        return new LostChange(version, 5, "ACCESS", Optional.empty(), Optional.empty(), "read " + version);
    }
}
