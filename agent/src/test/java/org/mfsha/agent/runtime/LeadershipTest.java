package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.agent.runtime.CandidateFixture.END;
import static org.mfsha.agent.runtime.CandidateFixture.elected;
import static org.mfsha.agent.runtime.CandidateFixture.inHours;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.node.testing.Await;

/** Tests the actions of the core from a successful takeover until the node has stopped serving. */
final class LeadershipTest {
    private static final Lineage BUMPED = elected(2)
            .followedBy(new EpochRecord(3, CandidateFixture.SELF, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));

    private final long later = inHours(2);

    @TempDir
    private Path root;

    private CandidateFixture node;

    /** The version of the first entry that mfsmaster writes, after the takeover entries. */
    private long first;

    private void lead(Settings settings) throws Exception {
        node = new CandidateFixture(root, settings);
        node.takeOver();
        first = CandidateFixture.endOfChangelog(node.directory());
    }

    private void lead() throws Exception {
        lead(Settings.DEFAULT);
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void refusesReinitWithoutAnotherLeader() throws Exception {
        node = new CandidateFixture(root, Settings.DEFAULT);
        assertThatThrownBy(() -> node.replica.reinit().start(false)).hasMessageContaining("keeps its replica");
        assertThatThrownBy(() -> node.replica.rollback().preview()).hasMessageContaining("not serving");

        node.takeOver();
        assertThatThrownBy(() -> node.replica.reinit().start(false)).hasMessageContaining("this node is the leader");
    }

    @Test
    void passesRenewalToGuard() throws Exception {
        lead();

        node.execute(new Action.ExtendLease(later));

        assertThat(node.calls.guardCommands()).containsExactly("lease " + later);
    }

    @Test
    void reportsShortenedLeaseOnlyAfterGuardConfirms() throws Exception {
        lead();
        node.guard.onNext("shorten", () -> {});

        node.execute(new Action.ShortenLease(2, 7, 1_000));
        node.assertNoEvent();
        node.guard.report("shortened 1000");

        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
    }

    @Test
    void suspensionUpdatesLogPositionAndResumptionAnnouncesAgain() throws Exception {
        lead();
        writeEntry(first);

        node.execute(new Action.Suspend());
        assertThat(node.calls.all()).containsSubsequence("stop announcing", "guard suspend");
        node.awaitIdle();
        assertThat(node.position()).isEqualTo(new Position(2, first + 1));

        node.execute(new Action.Resume(later));
        node.awaitIdle();
        assertThat(node.calls.all()).containsSubsequence("guard resume " + later, "announce");
    }

    @Test
    void killsMasterInsteadOfResumingItIfItsMountsMayHaveReconnected() throws Exception {
        lead();
        node.execute(new Action.ShortenLease(2, 7, BootClock.nanos() - TimeUnit.SECONDS.toNanos(6)));
        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        node.execute(new Action.Suspend());

        node.execute(new Action.Resume(later));

        node.awaitIdle();
        assertThat(node.calls.all()).doesNotContain("guard resume " + later);
        assertThat(node.nextEvent()).isInstanceOf(Event.MasterLost.class);
    }

    @Test
    void notifiesCoreIfGuardSuspendsMasterOnItsOwn() throws Exception {
        lead();

        node.guard.report("suspended lease");

        assertThat(node.nextEntry()).isEqualTo(new EventQueue.Entry.GuardSuspended());
    }

    @Test
    void epochBumpIsPersistedAndKeepsLease() throws Exception {
        lead();

        node.execute(new Action.BumpEpoch(BUMPED));
        node.awaitIdle();
        node.execute(new Action.ExtendLease(later));

        assertThat(node.store.lineage(node.directory())).isEqualTo(BUMPED);
        assertThat(node.position()).isEqualTo(new Position(3, first));
        assertThat(node.replica.report().serving().orElseThrow().epoch()).isEqualTo(2);
        assertThat(node.calls.guardCommands()).containsExactly("lease " + later);
    }

    @Test
    void drainBlocksClientsAndReportsFinalPositionAndUndrainUnblocksThem() throws Exception {
        lead();
        writeEntry(first);
        Await.until("the entry", () -> node.position().version() == first + 1);

        node.execute(new Action.Drain(2));

        assertThat(node.nextEvent()).isEqualTo(new Event.Drained(2, new Position(2, first + 1)));
        assertThat(node.calls.all()).contains("block clients").doesNotContain("unblock clients");

        node.execute(new Action.Undrain(2));
        node.calls.await("unblock clients");
    }

    @Test
    void drainFailsIfClientsCannotBeBlocked() throws Exception {
        lead();
        node.calls.failNext("block clients");

        node.execute(new Action.Drain(2));

        assertThat(node.nextEvent()).isEqualTo(new Event.DrainFailed(2, "could not block clients"));
    }

    @Test
    void reportsExitOfMasterAndSalvagesItsLastEntries() throws Exception {
        lead();
        writeEntry(first);
        writeEntry(first + 1);

        node.guard.exit("signal 11");
        assertMasterLost();
        node.execute(new Action.Salvage(2));

        assertThat(node.nextEvent()).isEqualTo(new Event.Salvaged(2, new Position(2, first + 2)));
        assertThat(node.replica.leader().lease().recentTermination()).isEmpty();
    }

    @Test
    void requestsSwitchoverAndSalvagesUpToGapIfChangelogIsIncomplete() throws Exception {
        lead();
        writeEntry(first);
        Await.until("the entry", () -> node.position().version() == first + 1);

        writeEntry(first + 2);

        answer(new Event.SwitchoverDryRun(Optional.empty()), true, "b");
        answer(new Event.SwitchoverRequested(Optional.empty()), true, "");
        node.execute(new Action.Salvage(2));
        EventQueue.Entry next = node.nextEntry();
        while (next instanceof EventQueue.Entry.SubmittedCommand) {
            next = node.nextEntry(); // The leader repeats its request every second, and a salvage can take longer.
        }
        assertThat(next).isEqualTo(new EventQueue.Entry.PostedEvent(new Event.Salvaged(2, new Position(2, first + 1))));
    }

    @Test
    void recordsTerminationAfterInternalErrorOfMaster() throws Exception {
        lead();

        node.guard.log("internal terminate request");

        assertMasterLost();
        assertThat(node.replica
                        .leader()
                        .lease()
                        .recentTermination()
                        .orElseThrow()
                        .summary())
                .contains("terminated in epoch 2");
    }

    @Test
    void reportsHangWithoutSuccessorUntilSuspension() throws Exception {
        lead(Settings.DEFAULT.withHangMillis(1_000));

        node.awaitProblem("so mfsmaster is not killed until the storage responds");
        node.execute(new Action.Suspend());

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterResponsive(2));
    }

    @Test
    void reloadedHangTimeoutAppliesToServingMaster() throws Exception {
        lead();

        node.reconfigure(settings -> settings.withHangMillis(100));

        node.awaitProblem("so mfsmaster is not killed until the storage responds");
    }

    @Test
    void reportsKilledMasterAsLostWithoutWaitingForItsExit() throws Exception {
        lead();
        node.guard.onNext("kill", () -> node.guard.report("killed"));

        node.execute(new Action.KillMaster(2, "no reply"));

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterLost(2, "mfsmaster was killed"));
    }

    @Test
    void reportsHungMasterAsLostEvenIfItsGuardIgnoresTheKill() throws Exception {
        lead();
        node.guard.onNext("kill", () -> {});

        node.execute(new Action.KillMaster(2, "no reply"));

        assertThat(node.nextEvent()).isInstanceOf(Event.MasterLost.class);
    }

    @Test
    void stopKillsMasterAndRebuildsStandbyWithAllEntries() throws Exception {
        lead();
        writeEntry(first);

        node.execute(new Action.StopServing(2, "another leader exists"));
        assertThat(node.calls.all()).containsSubsequence("stop announcing", "guard kill");
        node.awaitIdle();
        node.awaitStandby();

        assertThat(node.position()).isEqualTo(new Position(2, first + 1));
        node.execute(new Action.ExtendLease(later));
        node.execute(new Action.Resume(later));
        node.assertNoEvent();
        assertThat(node.calls.guardCommands()).containsExactly("kill");
    }

    @Test
    void delaysResignationAndShortenedLeaseUntilGuardConfirmsKill() throws Exception {
        lead();
        FakeGuard stalled = node.guard;
        stalled.onNext("kill", () -> {});
        Runnable proceed = node.calls.blockNext("block clients"); // The replica thread would repeat the kill.
        node.execute(new Action.Drain(2));
        node.calls.await("block clients");
        var resignation = new Message.PauseEnded(2, 7);
        var other = new Message.LeaseDenied(2, 3);

        node.execute(new Action.StopServing(2, "switchover"));
        node.execute(new Action.Send(CandidateFixture.PREVIOUS_LEADER, resignation));
        node.execute(new Action.Send(CandidateFixture.PREVIOUS_LEADER, other));
        node.execute(new Action.ShortenLease(2, 7, 1_000));

        assertThat(node.sent).containsExactly(other);
        assertThat(node.poll(Duration.ZERO)).isEmpty();
        stalled.report("killed");
        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        Await.until("the resignation", () -> node.sent.contains(resignation));
        proceed.run();
        node.awaitIdle();
    }

    @Test
    void leaderActionsDoNotAffectStandby() throws Exception {
        node = new CandidateFixture(root, Settings.DEFAULT);

        node.execute(new Action.Suspend());
        node.execute(new Action.Resume(later));
        node.execute(new Action.BumpEpoch(BUMPED));
        node.execute(new Action.Undrain(2));
        node.execute(new Action.AwaitAcks(2, new SyncStandbys(1, Set.of(), true)));
        node.execute(new Action.KillMaster(2, "no reply"));
        node.execute(new Action.StopServing(2, "another leader exists"));
        node.execute(new Action.ShortenLease(2, 7, 1_000));
        node.execute(new Action.Drain(2));
        node.execute(new Action.Salvage(2));

        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        assertThat(node.nextEvent()).isEqualTo(new Event.DrainFailed(2, "this node is not serving"));
        assertThat(node.nextEvent()).isEqualTo(new Event.Salvaged(2, new Position(1, END)));
        assertThat(node.calls.guardCommands()).isEmpty();
        assertThat(node.replica.status().hot()).isTrue();
    }

    @Test
    void reloadsMasterOnlyIfConfigurationHasChanged() throws Exception {
        lead();
        node.reloadMaster();
        assertThat(node.calls.guardCommands()).isEmpty();

        node.launcher.configChanged();
        node.reloadMaster();

        assertThat(node.calls.guardCommands()).containsExactly("reload");
    }

    @Test
    void publishesClientConnectionsForNextLeader() throws Exception {
        lead();
        var client = new ClientConnection(new InetSocketAddress(Inet4Address.ofLiteral("192.0.2.7"), 1_000), 3);

        node.virtualIp.established = List.of(client);

        node.calls.await("suppress resets");
        assertThat(node.knownConnections.all()).containsExactly(client);
    }

    @Test
    void reportsLostLinkIfNoStandbyCanTakeOver() throws Exception {
        lead();

        node.virtualIp.hasLink = false;

        String expected = "the link is down; no other node can take over: no hot standby is available";
        Await.until(expected, () -> {
            node.poll(Duration.ZERO)
                    .map(EventQueue.Entry.SubmittedCommand.class::cast)
                    .ifPresent(request -> {
                        assertThat(request.command()).isEqualTo(new Event.SwitchoverDryRun(Optional.empty()));
                        request.result().complete(new Action.CommandResult(false, "no hot standby is available"));
                    });
            return node.hasProblem(expected);
        });
    }

    private void answer(Event.Command expected, boolean accepted, String text) throws InterruptedException {
        var request = (EventQueue.Entry.SubmittedCommand) node.nextEntry();
        assertThat(request.command()).isEqualTo(expected);
        request.result().complete(new Action.CommandResult(accepted, text));
    }

    private void writeEntry(long version) throws IOException {
        CandidateFixture.append(node.directory(), version, "ACCESS(1)");
    }

    private void assertMasterLost() throws InterruptedException {
        assertThat(node.nextEvent())
                .isInstanceOfSatisfying(
                        Event.MasterLost.class, lost -> assertThat(lost.epoch()).isEqualTo(2));
    }
}
