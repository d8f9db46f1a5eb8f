package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.agent.cluster.PauseTracker;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.Views;
import org.mfsha.agent.monitoring.StatusCollector;
import org.mfsha.agent.monitoring.readiness.ClientPathMonitor;
import org.mfsha.agent.monitoring.readiness.ReadinessMonitor;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.operations.settings.ConfigSync;
import org.mfsha.agent.operations.settings.SettingsSync;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.installation.ConfigStore;
import org.mfsha.node.installation.ExportAccounts;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;
import org.mfsha.node.testing.Await;
import org.mfsha.node.workers.Workers;

/** Tests what the readiness checks of a standby report, and how they affect its takeover. */
final class ReadinessTest {
    private static final Position POSITION = new Position(1, CandidateFixture.END);

    /** A check is reported as failed after up to 20 s. */
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(60);

    @AutoClose
    private CandidateFixture node;

    @AutoClose
    private ReadinessMonitor monitor;

    private SettingsSync settings;
    private ConfigSync sync;

    @BeforeEach
    void create(@TempDir Path directory) throws Exception {
        node = new CandidateFixture(directory, CandidateFixture.Settings.DEFAULT);
        settings = new SettingsSync(node.cluster.members(), node.cluster.health(), node.cluster.network(), _ -> {});
        monitor = new ReadinessMonitor(
                node.cluster.state(),
                node.cluster.chunkservers(),
                node.cluster.problems(),
                settings,
                () -> Duration.ZERO);
        ConfigStore store = node.launcher.configStore();
        store.install(store.current(), ExportAccounts.NONE); // A copy of the leader's files.
        sync = new ConfigSync(
                node.cluster.state(),
                node.cluster.network(),
                node.cluster.events(),
                settings,
                node.launcher,
                node.replica.report()::lineage,
                node.replica::reloadMaster);
    }

    private void receiveHeartbeat(Role role, long clockOffsetMillis) {
        PeerStatus status = PeerStatuses.full(role, POSITION, System.currentTimeMillis() + clockOffsetMillis, "");
        node.cluster.peers().accept(CandidateFixture.PREVIOUS_LEADER, 1, status, true);
    }

    private List<ProblemId> reported() {
        return monitor.results(Optional.of(sync), List.of()).problems().stream()
                .map(Problem::id)
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void standbyWithoutInterposerIsNotReadyInAnyMode(SynchronousStandbys.Mode mode) throws Exception {
        node.reconfigure(values -> values.withSync(mode));
        node.loadsInterposer = false;

        node.restartStandby();

        assertThat(node.cluster.problems().list()).map(Problem::id).contains(ProblemId.INTERPOSER_INACTIVE);
        assertThat(node.replica.report().blockers()).map(Condition::reason).containsExactly(Reason.INTERPOSER_INACTIVE);
        assertThat(node.replica.status().hot()).isFalse();
    }

    @Test
    void standbyWithoutLeaderIsReloadedWhenFailedSelfTestPassesLater() throws Exception {
        node.selfTestPasses = false;
        node.loadsInterposer = false;
        node.restartStandby();
        FakeGuard first = node.guard;

        node.loadsInterposer = true;
        node.selfTestPasses = true;

        Await.until("a hot standby", () -> node.replica.status().hot());
        assertThat(first.isAlive()).isFalse();
        assertThat(node.position()).isEqualTo(POSITION);
    }

    @Test
    void wrongClockIsReportedAndStopsEvenAnElectedNode() throws Exception {
        receiveHeartbeat(Role.LEADER, 86_400_000);
        assertThat(reported()).contains(ProblemId.CLOCK_OFFSET);
        assertThat(monitor.conditions(CandidateFixture.BEFORE))
                .map(Condition::reason)
                .containsExactly(Reason.CLOCK_WRONG);

        node.execute(new Action.StartServing(CandidateFixture.elected(2), CandidateFixture.inHours(1), false));

        assertThat(node.nextEvent())
                .isInstanceOf(Event.MasterFailed.class)
                .asString()
                .contains("behind that of m1");
        assertThat(node.calls.all()).doesNotContain("open gate");
    }

    @Test
    void missedConfigurationBlocksOnlyIfItDiffers() throws Exception {
        SharedConfig same = node.launcher.configStore().current().asSuccessorOf(0, "", SynchronousStandbys.Mode.OFF);
        node.cluster.health().configVersionExists(same.version());
        assertThat(monitor.conditions(CandidateFixture.BEFORE)).isEmpty();

        node.cluster
                .health()
                .configVersionExists(same.asSuccessorOf(same.version(), "", SynchronousStandbys.Mode.STRICT)
                        .version());

        assertThat(monitor.conditions(CandidateFixture.BEFORE))
                .map(Condition::reason)
                .containsExactly(Reason.CONFIG_OUTDATED);
    }

    @Test
    void standbyThatWasStartedWithItsOwnTrashSettingIsOutdatedOnceTheConfigurationArrives() throws Exception {
        ConfigStore store = node.launcher.configStore();
        assertThat(node.launcher.replaysWithOwnSettings(node.directory())).isFalse();
        var texts = new EnumMap<>(store.current().texts());
        texts.put(SettingsFile.MASTER, "KEEP_EMPTY_FILES_IN_TRASH = 1\n");

        store.install(new SharedConfig(1, texts), ExportAccounts.NONE);

        assertThat(node.launcher.replaysWithOwnSettings(node.directory())).isTrue();
    }

    @Test
    void passesOnSharedProblemsAndIsNotDegradedByThem() {
        node.cluster
                .problems()
                .register(() -> List.of(
                        ProblemId.AGENT_OUTDATED.local("", ""),
                        ProblemId.DISK_FAILED.local("", ""),
                        ProblemId.MASTER_BUSY.local("", "")));
        Workers.startVirtual("share-problems", monitor::shareProblems);

        Await.until("the problem", () -> reported().contains(ProblemId.DISK_FAILED));

        assertThat(reported())
                .containsExactly(ProblemId.DISK_FAILED, ProblemId.MASTER_BUSY, ProblemId.NODE_UNREACHABLE);
        assertThat(monitor.results(Optional.of(sync), List.of()).health().flags())
                .isEmpty();
    }

    @Test
    void reportsDegradationOfAnyRegisteredSource() {
        node.cluster.problems().register(() -> List.of(ProblemId.SLOW_DISK.local("", "")));

        Workers.startVirtual("share-problems", monitor::shareProblems);

        Await.asserted(
                "the flag",
                () -> assertThat(monitor.results(Optional.of(sync), List.of())
                                .health()
                                .flags())
                        .containsExactly(new PeerMessage.Flag("m2", ProblemId.SLOW_DISK)));
    }

    @Test
    void reportsWrongClockWhileAnotherSourceIsBlocked() throws InterruptedException {
        var blocked = new CountDownLatch(1);
        var released = new CompletableFuture<List<Problem>>();
        node.cluster.problems().register(() -> {
            blocked.countDown();
            return released.join();
        });
        Workers.startVirtual("share-problems", monitor::shareProblems);
        assertThat(blocked.await(1, TimeUnit.MINUTES)).isTrue();

        try {
            receiveHeartbeat(Role.LEADER, 86_400_000);
            assertThat(reported()).contains(ProblemId.CLOCK_OFFSET);
        } finally {
            released.complete(List.of());
        }
    }

    @Test
    void statusListsOwnDegradationAndSilentVoterOnlyOnce() {
        node.cluster.problems().registerImmediate(() -> List.of(ProblemId.SLOW_DISK.local("", "")));
        StatusCollector collector = collector();

        Await.asserted("the status", () -> {
            node.cluster
                    .health()
                    .accept("m2", monitor.results(Optional.of(sync), List.of()).health());
            assertThat(collector.collect().problems())
                    .map(Problem::id)
                    .containsOnlyOnce(ProblemId.SLOW_DISK, ProblemId.NODE_UNREACHABLE);
        });
    }

    private StatusCollector collector() {
        return new StatusCollector(
                node.cluster.state(),
                node.cluster.problems(),
                new PauseTracker(Optional::empty),
                new Witness(node.cluster.members().config(), node.cluster.view(), monitor)::state,
                Optional::empty,
                Optional::empty);
    }

    @ParameterizedTest
    @CsvSource({
        "MASTER_HUNG, false",
        "MASTER_BUSY, false",
        "CLIENTS_BLOCKED, false",
        "DISK_FAILED, true",
        "NO_CHUNKSERVERS, true",
        "LEADER_PROBE_BLOCKED, false"
    })
    void statusBlamesTheNetworkOnlyIfNothingElseExplainsTheSilence(ProblemId other, boolean blamed) {
        StatusCollector collector = collector();
        var found = List.of(other.problem("m1", "", ""), ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m1", "", ""));

        Await.asserted(
                "the status",
                () -> { // A report expires, and the first status is slow.
                    receiveHeartbeat(Role.LEADER, 0);
                    PeerStatuses.report(node.cluster.health(), "m1", NodeReport.of(found));
                    List<ProblemId> ids = collector.collect().problems().stream()
                            .map(Problem::id)
                            .toList();
                    assertThat(ids).contains(other);
                    assertThat(ids.contains(ProblemId.VIRTUAL_IP_UNREACHABLE)).isEqualTo(blamed);
                });
    }

    @ParameterizedTest
    @CsvSource({"strict, CLIENTS_BLOCKED", "on, NOT_SYNCHRONOUS"})
    void statusJudgesTheMissingStandbyByTheModeOfTheLeader(String mode, ProblemId expected) {
        StatusCollector collector = collector();

        Await.asserted("the status", () -> {
            receiveHeartbeat(Role.LEADER, 0);
            var report = new NodeReport(
                    List.of(),
                    Optional.empty(),
                    List.of(),
                    List.of(new NodeReport.Setting("SYNCHRONOUS", mode)),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
            PeerStatuses.report(node.cluster.health(), "m1", report);
            assertThat(collector.collect().problems()).map(Problem::id).contains(expected);
        });
    }

    @Tag("long")
    @Test
    void standbyReportsTheChecksThatKeepFailingToRun() throws Exception {
        Files.delete(node.cluster.members().config().master().cfg());
        node.cluster.view().set(Views.following("m1"));
        try (var _ = new ServerSocket(ClientConnection.QUERY_PORT)) {
            Workers.startVirtual("leader-probe", monitor::probeLeader);
            Workers.startVirtual("config-check", () -> monitor.checkConfig(sync));

            Await.asserted("the failed checks", REPORT_TIMEOUT, () -> {
                receiveHeartbeat(Role.LEADER, 0);
                assertThat(failedChecks(
                                Stream.concat(node.cluster.problems().list().stream(), sync.problems().stream())))
                        .contains("could not check whether the leader", "could not check the MooseFS configuration");
            });
        }
    }

    @Tag("long")
    @Test
    void leaderReportsThatItCannotCheckThePathsOfTheClients() {
        node.virtualIp.canListConnections = false;
        node.cluster.view().set(Views.leading(LeaderStage.SERVING));
        var found = List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m2", "", ""));
        monitor.watch(new ClientPathMonitor(
                node.cluster.members(),
                node.cluster.health(),
                node.cluster.view(),
                node.cluster.network(),
                node.cluster.stepDown(),
                node.virtualIp.parts().endpoint(),
                node.virtualIp));

        Await.asserted("the failed check", REPORT_TIMEOUT, () -> {
            PeerStatuses.report(node.cluster.health(), "m1", NodeReport.of(found));
            assertThat(failedChecks(node.cluster.problems().list().stream()))
                    .contains("reach the candidates: no list of connections");
        });
    }

    private static String failedChecks(Stream<Problem> problems) {
        return problems.filter(problem -> problem.id() == ProblemId.CHECK_FAILED)
                .map(Problem::message)
                .collect(Collectors.joining("\n"));
    }
}
