package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.channels.ClosedChannelException;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.AvailableLog;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.moosefs.files.ChangelogEntry;

@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StandbySwapIT {
    private static final String CREATE = "1700000000|CREATE(1,name,2,511,18,0,0,0):2";
    private static final String ACCESS = "1700000001|ACCESS(2)";
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("b"), 1, EpochRecord.Reason.FIRST_START)));

    /** Replacing a hot standby depends on none of the inputs. */
    private static final ReplicaInputs UNUSED_INPUTS = (ReplicaInputs) Proxy.newProxyInstance(
            ReplicaInputs.class.getClassLoader(), new Class<?>[] {ReplicaInputs.class}, (_, method, _) -> {
                throw new AssertionError("unexpected call of " + method);
            });

    private PrivateHost host;

    @BeforeAll
    void createHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterAll
    void removeHost() throws IOException {
        host.close();
    }

    @Test
    void replacementCatchesUpOnlyIfEntriesOfOldStandbyAreAvailable() throws Exception {
        host.run(() -> {
            try (Standby old = loadStandby(CREATE, ACCESS);
                    Standby replacement = loadStandby(CREATE)) {
                AvailableLog log = new ReplicaState.Hot(old).availableLog();

                assertThat(StandbySwap.catchUp(AvailableLog.NONE, old.nextVersion(), replacement))
                        .isFalse();
                assertThat(StandbySwap.catchUp(log, old.nextVersion(), replacement))
                        .isTrue();
                assertThat(replacement.nextVersion()).isEqualTo(old.nextVersion());
            }
        });
    }

    @Test
    void copyingBacklogDoesNotMakeReplacementValid() throws Exception {
        host.run(() -> {
            try (Standby old = loadStandby(CREATE, ACCESS);
                    Standby replacement = loadStandby(CREATE)) {
                assertThat(StandbySwap.copyBacklog(new ReplicaState.Hot(old), replacement))
                        .isTrue();

                assertThat(replacement.nextVersion()).isEqualTo(old.nextVersion());
                assertThatThrownBy(
                                () -> host.store().lineage(replacement.replica().directory()))
                        .hasMessageContaining("file is missing");
            }
        });
    }

    @Test
    void doesNotAppendEntriesOfLaterEpochToDivergedReplacement() throws Exception {
        host.run(() -> {
            try (Standby old = loadStandby(CREATE);
                    Standby replacement = loadStandby(CREATE, ACCESS)) {
                var current = new ReplicaState.Hot(old);
                long end = replacement.nextVersion();
                assertThat(StandbySwap.mayReplace(current, replacement)).isTrue();
                old.enterEpoch(new Lineage(List.of(
                        LINEAGE.records().getFirst(),
                        new EpochRecord(8, new NodeId("c"), old.nextVersion(), EpochRecord.Reason.LEASE_LOST))));
                while (old.nextVersion() <= end) {
                    old.append(new ChangelogEntry(old.nextVersion(), "1700000002|ACCESS(1)"));
                }

                StandbySwap.copyBacklog(current, replacement);

                assertThat(StandbySwap.commit(current, replacement, Optional.empty(), UNUSED_INPUTS))
                        .isFalse();
                assertThat(replacement.nextVersion()).isEqualTo(end);
            }
        });
    }

    @Test
    void rejectsReplacementWhoseMasterHasExited() throws Exception {
        host.run(() -> {
            try (Standby old = loadStandby(CREATE);
                    Standby replacement = loadStandby(CREATE)) {
                replacement.master().kill();
                replacement.exited().get(30, TimeUnit.SECONDS);

                assertThat(StandbySwap.copyBacklog(new ReplicaState.Hot(old), replacement))
                        .isFalse();
            }
        });
    }

    @Test
    void fsyncsReplacementIfStandbyIsReplacedConcurrently() throws Exception {
        host.run(() -> {
            try (Standby replacement = loadStandby(CREATE, ACCESS)) {
                Standby old = loadStandby(CREATE);
                old.close();
                Iterator<ReplicaLog> current =
                        List.<ReplicaLog>of(old, replacement, replacement).iterator();

                StandbySwap.fsync(() -> Optional.of(current.next()));

                assertThat(current).isExhausted();
                assertThatThrownBy(() -> StandbySwap.fsync(() -> Optional.of(old)))
                        .isInstanceOf(ClosedChannelException.class);
            }
        });
    }

    private Standby loadStandby(String... entries) throws IOException, InterruptedException {
        return Standby.load(host.createReplica(entries), LINEAGE, host.store(), host.launcher(), _ -> {});
    }
}
