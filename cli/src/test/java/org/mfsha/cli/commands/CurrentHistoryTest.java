package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.control.ExitStatus;

class CurrentHistoryTest {
    private static final Lineage FIRST = ArchiveFixtures.lineage(1);

    @TempDir
    private Path data;

    private Path replica;

    @BeforeEach
    void createReplica() {
        replica = ArchiveFixtures.writeReplica(data.resolve("replicas/000001"), FIRST, 10, 20);
    }

    private CurrentHistory.View view(CurrentHistory.Leader leader) throws Exception {
        return new CurrentHistory(leader, data, Duration.ZERO).read(view -> view);
    }

    @Test
    void waitsForLeaderAndThenForItsEntries() throws Exception {
        var asked = new CountDownLatch(2);
        CurrentHistory.Leader leader = () -> {
            asked.countDown();
            if (asked.getCount() > 0) {
                throw new IOException("no leader");
            }
            return new Position(1, 21);
        };
        var reading =
                new FutureTask<>(() -> new CurrentHistory(leader, data, Duration.ofMinutes(1)).read(view -> view));
        Thread.startVirtualThread(reading);
        assertThat(asked.await(1, TimeUnit.MINUTES)).isTrue();
        assertThatThrownBy(() -> reading.get(300, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);

        Files.writeString(
                replica.resolve("changelog.0.mfs"), ArchiveFixtures.line(FIRST, 20), StandardOpenOption.APPEND);

        assertThat(reading.get().position()).isEqualTo(new Position(1, 21));
        assertThat(reading.get().whyNotCurrent()).isEmpty();
    }

    @Test
    void isNotCurrentIfEntriesOrTheLeadersEpochAreMissing() throws Exception {
        assertThat(view(() -> new Position(1, 20)).whyNotCurrent()).isEmpty();
        assertThat(view(() -> new Position(1, 21)).whyNotCurrent().orElseThrow())
                .contains("1:21", "only 1:20");
        assertThat(view(() -> new Position(2, 15)).whyNotCurrent()).isPresent();
    }

    @Test
    void isNotCurrentWithoutAgent() throws Exception {
        assertThat(view(() -> {
                            throw new CommandException(ExitStatus.UNREACHABLE, "no agent");
                        })
                        .whyNotCurrent())
                .contains("no agent");
    }

    @Test
    void repeatsReaderOnlyIfFilesHaveChanged() throws Exception {
        var history = new CurrentHistory(() -> new Position(1, 20), data, Duration.ZERO);
        var calls = new AtomicInteger();

        Path read = history.read(view -> {
            if (calls.incrementAndGet() == 1) {
                Files.move(replica.resolve("changelog.0.mfs"), replica.resolve("changelog.1.mfs"));
            }
            Segment entries = view.timeline().slices(10, 20).getFirst().segment();
            entries.check();
            return entries.file();
        });

        assertThat(read).hasFileName("changelog.1.mfs");
        assertThatThrownBy(() -> history.read(_ -> {
                    throw new IOException("call " + calls.incrementAndGet());
                }))
                .hasMessage("call 3");
    }

    @Test
    void refusesWitnessWithoutCreatingArchive(@TempDir Path witness) {
        assertThatThrownBy(() -> new CurrentHistory(() -> Position.NONE, witness, Duration.ZERO).read(view -> view))
                .hasMessageContaining("has no metadata");
        assertThat(witness).isEmptyDirectory();
    }
}
