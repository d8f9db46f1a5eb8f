package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.runtime.CandidateFixture.BEFORE;
import static org.mfsha.agent.runtime.CandidateFixture.END;
import static org.mfsha.agent.runtime.CandidateFixture.elected;
import static org.mfsha.agent.runtime.CandidateFixture.endOfChangelog;
import static org.mfsha.agent.runtime.CandidateFixture.inHours;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.InstalledConfig;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.linux.BootClock;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.testing.Await;

/** Tests the actions of the core from {@link Action.StartServing} until the takeover has succeeded or failed. */
final class PromotionTest {
    private final long lease = inHours(1);

    @TempDir
    private Path root;

    private CandidateFixture node;
    private Path replicaDir;

    private void start(Settings settings) throws Exception {
        node = new CandidateFixture(root, settings);
        replicaDir = node.directory();
    }

    private void start() throws Exception {
        start(Settings.DEFAULT);
        node.calls.clear();
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void installsFirewallRulesAsSoonAsStandbyIsHot() throws Exception {
        start(Settings.DEFAULT);
        // A replica that is moved during the search would count as corrupt, and therefore as the newest.
        Await.until(
                "the old replica to be archived",
                () -> node.store.replicaDirsExcept(List.of(replicaDir)).isEmpty());

        assertThat(node.replica.status().hot()).isTrue();
        assertThat(node.store.newestReplicaDir()).contains(replicaDir);
        assertThat(node.calls.all()).containsExactly("create gate", "install rules", "warm up");
    }

    @Test
    void runsStepsInOrderAndRecordsTakeover() throws Exception {
        start();
        List<Lineage> persistedBeforeGate = new CopyOnWriteArrayList<>();
        node.calls.onNext("open gate", () -> persistedBeforeGate.add(node.store.lineage(replicaDir)));

        startServing();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.all())
                .filteredOn(call -> !call.equals("check listener"))
                .startsWith(
                        "reserve client port",
                        "check ports",
                        "guard serve " + lease,
                        "open gate",
                        "unblock clients",
                        "announce");
        assertThat(persistedBeforeGate).containsExactly(elected(2));
        assertThat(node.isServing()).isTrue();
        assertThat(node.position()).isEqualTo(new Position(2, endOfChangelog(replicaDir)));
        assertThat(replicaDir.resolve("changelog.0.mfs")).content().contains("|SESDISCONNECTED(1)");
        TakeoverRecord takeover = node.cluster.history().of(2).orElseThrow();
        assertThat(takeover.leader()).isEqualTo("m2");
        assertThat(takeover.previousLeader()).contains("m1");
        assertThat(takeover.reason()).isEqualTo(RecordJson.label(EpochRecord.Reason.LEASE_LOST));
        assertThat(takeover.hasAllAcked()).isFalse();
        assertThat(takeover.phases())
                .extracting(TakeoverRecord.Phase::name)
                .containsExactly(
                        "prepare-proxy",
                        "enter-epoch",
                        "add-virtual-ip",
                        "append-takeover-entries",
                        "open-gate-to-listening",
                        "announce");
    }

    @Test
    void letsStandbysFollowOnceTheTakeoverIsIrrevocableAndBeforeTheTasksHaveStarted() throws Exception {
        start();
        var handlers = new RequestHandlers();
        node.replica.addHandlers(handlers);
        Runnable openGate = node.calls.blockNext("open gate");
        startServing();
        node.calls.await("open gate");
        assertThat(fetchLog(handlers).serving()).isFalse();
        assertThat(fetchLog(handlers).entries()).isEmpty();

        synchronized (node.cluster.history()) { // The takeover cannot end without its record.
            openGate.run();

            Await.until("a reply as the leader", () -> fetchLog(handlers).serving());
            assertThat(fetchLog(handlers).entries())
                    .anyMatch(entry -> entry.text().contains("|SESDISCONNECTED(1)"));
            assertThat(node.isServing()).isFalse();
        }
        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
    }

    private static Requests.LogBatch fetchLog(RequestHandlers handlers) throws IOException {
        return new InMemoryRequester(handlers).call(new NodeId("m2"), Requests.FETCH_LOG, new Requests.Version(END));
    }

    @Test
    void succeedsIfMasterListensWithoutLoggingIt() throws Exception {
        start();
        node.masterStarts = false;
        node.virtualIp.listening = true;

        startServing();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
    }

    @Test
    void reloadsChangedConfigurationBeforeServing() throws Exception {
        start();
        node.launcher.configChanged();

        startServing();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.guardCommands()).startsWith("reload", "serve " + lease);
    }

    @Test
    void externalElectionInstallsRulesDuringTakeoverAndToleratesFailure() throws Exception {
        start(Settings.DEFAULT.withElection(ElectionMode.EXTERNAL));
        assertThat(node.calls.all()).containsExactly("create gate", "apply non-blocking rules", "warm up");
        node.calls.failNext("install rules");

        startServing();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.all()).containsSubsequence("install rules", "guard serve " + lease);
    }

    @Test
    void failsWithoutServingIfInterposerIsInactive() throws Exception {
        start();
        node.loadsInterposer = false;
        node.selfTestPasses = false; // After a passed test, the agent would replace the standby at any moment.
        node.restartStandby();
        node.calls.clear();

        startServing();

        assertFailed("mfsmaster has not loaded");
        assertThat(node.calls.all()).isEmpty();
    }

    @Test
    void failsAndKeepsStandbyIfConfigurationIsOutdated() throws Exception {
        start();
        node.cluster.health().configVersionExists(1);

        startServing();

        assertFailed("has not yet fetched MooseFS configuration");
        assertThat(node.calls.all()).isEmpty();
        assertThat(node.directory()).isEqualTo(replicaDir);
    }

    @Test
    void failsIfNodeHasOnlyItsOwnFilesAndAnotherNodeHasLed() throws Exception {
        start();
        node.cluster.health().configInstalled(new InstalledConfig(0, 7, 7, true));

        startServing();

        assertFailed("has not yet fetched the MooseFS configuration");
        assertThat(node.calls.all()).isEmpty();
    }

    @Test
    void failsIfStandbyHasExited() throws Exception {
        start();
        Runnable replace = node.calls.blockNext("create gate"); // Holds back the replacement of the standby.
        node.guard.exit("signal 9");
        node.calls.await("create gate");

        startServing();

        assertFailed("no longer has a hot standby");
        assertThat(node.calls.guardCommands()).isEmpty();
        replace.run();
    }

    @Test
    void rollsBackIfStandbyIsBehindElectedVersion() throws Exception {
        start();
        var epoch = new EpochRecord(2, CandidateFixture.SELF, 1_000, EpochRecord.Reason.LEASE_LOST);

        node.execute(new Action.StartServing(BEFORE.followedBy(epoch), lease, false));

        assertRolledBack("elected with version 1000");
        assertThat(node.calls.guardCommands()).containsExactly("kill");
    }

    @Test
    void rollsBackIfPortsAreInUse() throws Exception {
        start();
        node.virtualIp.portsInUse = Optional.of("another program is listening");

        startServing();

        assertRolledBack("another program is listening");
        assertThat(node.calls.guardCommands()).containsExactly("kill");
    }

    @Test
    void continuesIfExpiredLeaseIsRenewed() throws Exception {
        start();
        var takeoverThread = new CompletableFuture<Thread>();
        node.calls.onNext("check ports", () -> takeoverThread.complete(Thread.currentThread()));
        node.execute(new Action.StartServing(elected(2), BootClock.nanos() - 1, false));
        Await.until("the takeover to wait", () -> takeoverThread.get().getState() == Thread.State.TIMED_WAITING);
        assertThat(node.calls.guardCommands()).isEmpty();
        assertThat(node.store.lineage(replicaDir)).isEqualTo(BEFORE);

        node.execute(new Action.Resume(lease));

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.guardCommands()).containsExactly("serve " + lease);
    }

    @Test
    void rollsBackIfExpiredLeaseIsNotRenewed() throws Exception {
        start(Settings.DEFAULT.withStartTimeoutMillis(100));

        node.execute(new Action.StartServing(elected(2), BootClock.nanos() - 1, false));

        assertRolledBack("the lease expired before the takeover could start");
        assertThat(node.calls.guardCommands()).containsExactly("kill");
    }

    @Test
    void rollsBackAfterUnexpectedFailureBeforeGate() throws Exception {
        start();
        node.calls.onNext("check ports", () -> {
            throw new IllegalStateException("internal error");
        });

        startServing();

        assertRolledBack("internal error");
    }

    @Test
    void rollsBackIfGuardCannotAddVirtualIp() throws Exception {
        start();
        node.guard.onNext("serve", () -> node.guard.report("error serve-failed cannot add the address"));

        startServing();

        assertRolledBack("could not add the virtual IP");
        assertThat(node.calls.all()).doesNotContain("open gate");
    }

    @Test
    void rollsBackIfLeaderLogCannotBeCreated() throws Exception {
        start();
        Files.createDirectory(node.store.leaderLog(2));

        startServing();

        assertRolledBack("Is a directory");
        assertThat(node.calls.all()).doesNotContain("open gate");
    }

    @Test
    void keepsEpochAndKillsMasterAfterUnexpectedFailureWhileGateOpens() throws Exception {
        start();
        node.calls.failNext("open gate");

        startServing();

        assertKilledInNewEpoch();
    }

    @Test
    void rollsBackIfMasterDoesNotListenInTime() throws Exception {
        start(Settings.DEFAULT.withStartTimeoutMillis(100));
        node.masterStarts = false;

        startServing();

        assertRolledBack("did not start listening within");
        assertThat(node.calls.guardCommands()).containsExactly("serve " + lease, "kill");
    }

    @Test
    void suspensionDoesNotCountTowardsStartTimeout() throws Exception {
        start(Settings.DEFAULT.withStartTimeoutMillis(100));
        node.masterStarts = false;
        node.calls.onNext("open gate", () -> node.execute(new Action.ShortenLease(2, 7, 1)));
        startServing();
        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        Await.until("30 polls of 10 ms", () -> Collections.frequency(node.calls.all(), "check listener") >= 30);

        node.virtualIp.listening = true;

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
    }

    @Test
    void rollsBackIfMasterExitsWithoutWritingEntries() throws Exception {
        start();
        node.calls.onNext("open gate", () -> node.guard.exit("signal 11"));

        startServing();

        assertRolledBack("signal 11");
    }

    @Test
    void keepsEpochAndSalvagesIfMasterExitsAfterWritingEntries() throws Exception {
        start();
        node.calls.onNext("open gate", () -> {
            CandidateFixture.append(replicaDir, endOfChangelog(replicaDir), "ACCESS(1)");
            node.guard.exit("signal 11");
        });

        startServing();

        assertThat(List.of(node.nextEvent(), node.nextEvent()))
                .contains(new Event.MasterListening(2))
                .hasAtLeastOneElementOfType(Event.MasterLost.class);
        node.execute(new Action.Salvage(2));
        assertThat(node.nextEvent()).isEqualTo(new Event.Salvaged(2, new Position(2, endOfChangelog(replicaDir))));
        assertThat(node.store.lineage(replicaDir)).isEqualTo(elected(2));
    }

    @Test
    void keepsEpochAndKillsMasterAfterUnexpectedFailureWithOpenGate() throws Exception {
        start();
        node.masterStarts = false;
        node.calls.failNext("check listener");

        startServing();

        assertKilledInNewEpoch();
    }

    @Test
    void succeedsIfClientsCannotBeUnblockedAndRetries() throws Exception {
        start();
        node.calls.failNext("unblock clients");

        node.takeOver();

        assertThat(node.isServing()).isTrue();
    }

    @Test
    void armsGuardWithLatestLeaseAndIgnoresEarlierRenewal() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("check ports");

        node.execute(new Action.ExtendLease(lease + 2));
        node.execute(new Action.ExtendLease(lease + 1));
        proceed.run();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.guardCommands()).containsExactly("serve " + (lease + 2));
    }

    @Test
    void armsGuardWithShortenedLease() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("check ports");

        node.execute(new Action.ShortenLease(2, 7, lease - 1));
        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        proceed.run();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.guardCommands()).endsWith("serve " + (lease - 1));
    }

    @Test
    void suspensionAndResumptionBeforeGuardIsArmedOnlyExtendLease() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("check ports");

        node.execute(new Action.Suspend());
        node.execute(new Action.Resume(lease + 1));
        proceed.run();

        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        assertThat(node.calls.guardCommands()).containsExactly("serve " + (lease + 1));
    }

    @Test
    void sendsLeaseCommandsOnCallingThreadWhileTakeoverIsBlocked() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("open gate");
        node.calls.clear();

        node.execute(new Action.ExtendLease(lease + 1));
        node.execute(new Action.ShortenLease(2, 7, lease));
        node.execute(new Action.Suspend());
        node.execute(new Action.Resume(lease + 2));

        assertThat(node.calls.guardCommands())
                .containsExactly("lease " + (lease + 1), "shorten " + lease, "suspend", "resume " + (lease + 2));
        assertThat(node.nextEvent()).isEqualTo(new Event.LeaseShortened(2, 7));
        proceed.run();
        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(2));
        node.awaitIdle();
        assertThat(node.calls.all()).containsSubsequence("stop announcing", "announce", "announce");
    }

    @Test
    void stopBeforeGuardIsArmedPreventsServing() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("check ports");

        node.execute(new Action.StopServing(2, "another leader exists"));
        assertThat(node.calls.guardCommands()).containsExactly("kill");
        proceed.run();

        assertRolledBack("the lease expired before the takeover could start");
    }

    @Test
    void stopAtGateKillsMasterOnCallingThread() throws Exception {
        start();
        Runnable proceed = startServingAndBlockAt("open gate");

        node.execute(new Action.StopServing(2, "another leader exists"));
        assertThat(node.calls.guardCommands()).endsWith("kill");
        proceed.run();

        assertRolledBack("did not start listening");
    }

    @Test
    void queuedTakeoverOfEndedEpochIsSkippedAndPassesOnNoLease() throws Exception {
        start();
        Runnable proceed = node.calls.blockNext("install rules");
        node.replica.reconfigure(node.cluster.members().config()); // Occupies the replica thread.
        node.calls.await("install rules");

        startServing();
        node.execute(new Action.ExtendLease(inHours(9)));
        node.execute(new Action.StopServing(2, "another leader exists"));
        node.execute(new Action.ExtendLease(inHours(9)));
        node.execute(new Action.StartServing(elected(3), lease, true));
        proceed.run();

        assertFailed("the leadership ended before the takeover could start");
        assertThat(node.nextEvent()).isEqualTo(new Event.MasterListening(3));
        assertThat(node.calls.guardCommands()).startsWith("serve " + lease);
        assertThat(node.cluster.history().of(3).orElseThrow().hasAllAcked()).isTrue();
    }

    private void startServing() throws IOException {
        node.execute(new Action.StartServing(elected(2), lease, false));
    }

    /** Starts the takeover and waits until it is blocked in a call. Running the result lets it continue. */
    private Runnable startServingAndBlockAt(String call) throws IOException {
        Runnable proceed = node.calls.blockNext(call);
        startServing();
        node.calls.await(call);
        return proceed;
    }

    private void assertFailed(String reason) throws InterruptedException {
        assertThat(node.nextEvent()).isInstanceOfSatisfying(Event.MasterFailed.class, failed -> {
            assertThat(failed.epoch()).isEqualTo(2);
            assertThat(failed.reason()).contains(reason);
        });
    }

    /** Asserts that the takeover has failed, and that the node is an ineligible standby with its earlier data. */
    private void assertRolledBack(String reason) throws Exception {
        assertFailed(reason);
        awaitRebuiltStandby();

        assertThat(node.calls.all()).contains("stop announcing").doesNotContain("announce");
        assertThat(node.position()).isEqualTo(new Position(1, END));
        assertThat(node.store.lineage(node.directory())).isEqualTo(BEFORE);
        assertThat(node.cluster.history().of(2)).isEmpty();
        assertThat(node.replica.report().blockers()).asString().contains("its last takeover failed");
        node.assertNoEvent();
    }

    private void assertKilledInNewEpoch() throws Exception {
        node.calls.await("guard kill");
        node.assertNoEvent(); // MasterFailed would declare that no client was served.
        awaitRebuiltStandby();
        assertThat(node.position().epoch()).isEqualTo(2);
        assertThat(node.position().version()).isGreaterThan(END);
    }

    private void awaitRebuiltStandby() throws Exception {
        Await.until(
                "a new replica",
                () -> node.replica
                        .activeFiles()
                        .filter(files -> !files.replicaDir().equals(replicaDir))
                        .isPresent());
        node.awaitIdle();
    }
}
