package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.nolostchange.RawClient.Request;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Tests the exact conditions under which a client may receive a reply: the synchronous standby has every entry before
 * the reply, and the leader has a lease. The tests observe only the clients and mfsmaster's changelog.
 *
 * <p>The cluster has no workload, because a further changelog entry would hide a reply that is one entry early.
 */
@Timeout(300)
class ReplyReleaseLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";
    private static final int AGENT_PORT = 9430;

    /** Twice the default of LEASE_MILLIS. */
    private static final Duration LONGER_THAN_THE_LEASE = Duration.ofSeconds(1);

    /** How long a test watches for a reply that must not arrive. A reply that is not held takes a millisecond. */
    private static final Duration OBSERVATION_TIME = Duration.ofMillis(500);

    private static final int FLUSHES = 50;

    /** A single reload often arrives at a moment at which no reply is held. */
    private static final int EXPORT_CHANGES = 5;

    /** Spreads the requests over the flushes. */
    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(10);

    private final List<RawClient> clients = new ArrayList<>();
    private String currentMode = "on";
    private int names;

    /** The name of the last directory that {@link #createDirectory} has created. */
    private String lastAcknowledged = "";

    /** The creation of a directory. */
    private record Change(String name, Request request) {}

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1));
    }

    @AfterEach
    void closeClients() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        clients.clear();
    }

    /** Uses strict mode, because {@code on} would stop waiting for the standby before a slow test cuts the power. */
    @Test
    void clientsDoNotSeeTheOnlyEntryThatIsLostWithTheLeader() throws Exception {
        useMode("strict");
        RawClient writer = connect();
        RawClient reader = connect();
        Change lost = Await.value("a change that is the only unreplicated entry", Cluster.TIMEOUT, () -> {
            createDirectory(writer);
            cutReplication();
            Change next = startChange(writer);
            if (awaitEntry(next.name()) == awaitEntry(lastAcknowledged) + 1) {
                return Optional.of(next);
            }
            restoreReplication(); // mfsmaster has logged an entry of its own in between, which is rare.
            return Optional.empty();
        });
        Request read = reader.lookup(lost.name());
        watchForReplies();

        cluster.lab().powerOff(leader);
        restoreReplication();
        awaitTakeover();
        setMode("on", List.of(standby)); // The new leader has no standby.

        RawClient checker = connect();
        assertThat(checker.lookup(lastAcknowledged).await())
                .as(Cluster.SAFETY_VIOLATION + ": the new leader has the last acknowledged directory")
                .isTrue();
        assertThat(checker.lookup(lost.name()).await())
                .as("the new leader has the directory that was created while replication was cut")
                .isFalse();
        assertUnanswered("although the directory was then lost", lost.request(), read);
    }

    @Test
    void flushesOfTheLeadersRulesetReleaseNoReply() throws Exception {
        useMode("strict");
        RawClient writer = connect();
        RawClient reader = connect();
        createDirectory(writer);
        cutReplication();
        Change first = startChange(writer);
        awaitEntry(first.name());

        List<Request> held = new ArrayList<>(List.of(first.request()));
        try (var executor = Executors.newSingleThreadExecutor()) {
            Future<?> flushes = executor.submit(() -> {
                run(leader, "sh", "-ec", "for i in $(seq " + FLUSHES + "); do nft flush ruleset; done");
                return null;
            });
            do {
                held.add(reader.lookup(first.name()));
                held.add(startChange(writer).request());
                Thread.sleep(REQUEST_INTERVAL);
            } while (!flushes.isDone());
            flushes.get();
        }
        watchForReplies();
        assertThat(held.stream().filter(Request::isAnswered).count())
                .as(Cluster.SAFETY_VIOLATION + ": replies to %d requests while replication was cut", held.size())
                .isZero();

        restoreReplication();
        for (Request request : held) {
            assertThat(request.await())
                    .as("success after replication has resumed")
                    .isTrue();
        }
    }

    /**
     * mfsmaster closes all connections of clients when the exports change. A mount then repeats its unanswered
     * requests, and a mkdir that has already been executed would fail with {@code EEXIST}.
     */
    @Test
    void executedRequestsAreAnsweredBeforeChangedExportsCloseTheConnection() throws Exception {
        useMode("on");
        for (int round = 0; round < EXPORT_CHANGES; round++) {
            Files.writeString(
                    cluster.lab().host(leader).etc("mfsexports.cfg"),
                    "10.8.8." + round + " / ro\n",
                    StandardOpenOption.APPEND);
            RawClient writer = connect();
            String unanswered;
            try (var executor = Executors.newSingleThreadExecutor()) {
                Future<Commands.Result> apply = executor.submit(() -> cluster.mfsha(leader, "apply"));
                unanswered = createDirectoriesUntilClosed(writer);
                assertThat(apply.get()).returns(0, Commands.Result::exit);
            }
            assertThat(connect().lookup(unanswered).await())
                    .as("mfsmaster has executed the request that it has not answered")
                    .isFalse();
        }
    }

    /** Creates directories until mfsmaster closes the connection, and returns the name in the unanswered request. */
    private String createDirectoriesUntilClosed(RawClient client) throws Exception {
        long deadline = System.nanoTime() + Cluster.TIMEOUT.toNanos();
        while (true) {
            assertThat(deadline - System.nanoTime())
                    .as("the time left for the reload")
                    .isPositive();
            String name = "directory" + ++names;
            if (!client.mkdirUnlessClosed(name)) {
                return name;
            }
        }
    }

    /** The standby remains able to acknowledge entries. It cannot take over, because the witness is frozen too. */
    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void mfsmasterOfFrozenAgentSendsNoReplyAfterTheLease(String mode) throws Exception {
        useMode(mode);
        RawClient writer = connect();
        RawClient reader = connect();
        createDirectory(writer);

        freezeAgent(WITNESS);
        freezeAgent(leader);

        assertNoReplyAfterTheLease(writer, reader);
    }

    /** The leader waits for no standby, so that only the lease can hold a reply. */
    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void leaderWithoutQuorumSendsNoReplyUntilItsLeaseIsRenewed(String mode) throws Exception {
        useMode(mode);
        RawClient writer = connect();
        RawClient reader = connect();
        freezeAgent(standby);
        createDirectory(writer);
        cluster.awaitStatus(
                leader, "no synchronous standby", status -> status.synchronous().isEmpty());

        freezeAgent(WITNESS);
        List<Request> held = assertNoReplyAfterTheLease(writer, reader);

        cluster.lab().thaw(WITNESS, ProcessSelector.AGENT);
        for (Request request : held) {
            assertThat(request.await()).as("success after the renewal").isTrue();
        }
    }

    /**
     * Waits until the standby is the leader. If a slow machine has left replication cut for more than three seconds,
     * the leader has continued alone, and the standby needs the operator's command.
     */
    private void awaitTakeover() throws IOException, InterruptedException, TimeoutException {
        Await.until(standby + " to take over", Cluster.TIMEOUT, () -> {
            List<AgentStatus> agents = cluster.lab().agents();
            if (agents.stream().anyMatch(status -> status.isNotReady(standby, "entries-missing"))) {
                cluster.mfsha(standby, "failover", "--yes"); // A refusal leads to another attempt, or to the timeout.
            }
            return agents.stream().anyMatch(AgentStatus::isLeader);
        });
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
    }

    /** Sends a read and a change after the lease has expired, and returns these requests. */
    private List<Request> assertNoReplyAfterTheLease(RawClient writer, RawClient reader) throws Exception {
        // The guard's action alone does not prove the expiry: a frozen agent may not have passed on its last renewal.
        Thread.sleep(LONGER_THAN_THE_LEASE);
        Await.until(
                "the guard to remove the virtual IP",
                Cluster.TIMEOUT,
                () -> !cluster.lab().hasVirtualIp(leader));
        undoSuspension();

        // The read comes first, because its reply would otherwise also wait for the entry of the change.
        Request read = reader.lookup(lastAcknowledged);
        watchForReplies();
        undoSuspension(); // On a slow machine, the agent's own command to suspend mfsmaster may have come late.
        Change change = startChange(writer);
        awaitEntry(change.name());
        watchForReplies();

        RawClient.openConnection(cluster.lab()).close(); // Proves that packets pass in both directions.
        assertUnanswered("after the lease had expired", change.request(), read);
        assertThat(List.of(writer.failure(), reader.failure()))
                .as("connection errors")
                .containsOnly(Optional.empty());
        return List.of(read, change.request());
    }

    /**
     * Restores the virtual IP and continues mfsmaster, as if the guard had not acted. Freezing the guard would not have
     * this effect, because a running agent kills mfsmaster if the guard does not respond.
     */
    private void undoSuspension() throws IOException, InterruptedException {
        run(leader, "ip", "address", "replace", Lab.VIRTUAL_IP + "/24", "dev", "eth0");
        assertThat(cluster.lab().thaw(leader, ProcessSelector.MFSMASTER)).isPositive();
    }

    private static void assertUnanswered(String circumstance, Request change, Request read) {
        List<String> answered = new ArrayList<>();
        if (change.isAnswered()) {
            answered.add("mkdir");
        }
        if (read.isAnswered()) {
            answered.add("lookup");
        }
        assertThat(answered)
                .as(Cluster.SAFETY_VIOLATION + ": requests that were answered " + circumstance)
                .isEmpty();
    }

    /** Sleeps, because the tests expect that nothing arrives. A slow machine cannot make them fail. */
    private static void watchForReplies() throws InterruptedException {
        Thread.sleep(OBSERVATION_TIME);
    }

    /** Sets the mode, and waits until clients reach mfsmaster directly and the standby is synchronous if it can be. */
    private void useMode(String mode) throws IOException, InterruptedException, TimeoutException {
        if (!mode.equals(currentMode)) {
            setMode(mode, cluster.candidates());
        }
        List<String> synchronous = mode.equals("off") ? List.of() : List.of(standby);
        cluster.awaitStatus(
                leader,
                "the end of the recovery, and the synchronous standbys " + synchronous,
                status -> !status.recovering() && status.synchronous().equals(synchronous));
    }

    private void setMode(String mode, List<String> runningCandidates) throws IOException, InterruptedException {
        currentMode = mode;
        cluster.setSynchronousMode(mode, runningCandidates);
    }

    private RawClient connect() throws IOException, InterruptedException {
        RawClient client = RawClient.connect(cluster.lab());
        clients.add(client);
        return client;
    }

    private Change startChange(RawClient client) throws IOException {
        String name = "directory" + ++names;
        return new Change(name, client.mkdir(name));
    }

    /** Creates a directory, and waits for the reply. */
    private void createDirectory(RawClient client) throws IOException, InterruptedException {
        Change change = startChange(client);
        assertThat(change.request().await()).as("success of mkdir").isTrue();
        lastAcknowledged = change.name();
    }

    /** Waits until the leader's mfsmaster has logged the creation of a directory, and returns the entry's version. */
    private long awaitEntry(String name) throws IOException, InterruptedException {
        Pattern entry = Pattern.compile("(?m)^(\\d+): \\d+\\|CREATE\\(1," + name + ",");
        try {
            return Await.value("mfsmaster to create " + name, Cluster.TIMEOUT, () -> {
                Matcher found = entry.matcher(readChangelog());
                return found.find() ? Optional.of(Long.parseLong(found.group(1))) : Optional.empty();
            });
        } catch (TimeoutException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the current and the previous changelog in the working directory of the leader's mfsmaster. */
    private String readChangelog() throws IOException {
        var text = new StringBuilder();
        for (HostProcess master : cluster.lab().processes(leader, ProcessSelector.MFSMASTER)) {
            for (String file : List.of("changelog.0.mfs", "changelog.1.mfs")) {
                try {
                    Path path = Path.of("/proc/" + master.pid() + "/cwd", file);
                    text.append(Files.readString(path, StandardCharsets.ISO_8859_1));
                } catch (NoSuchFileException _) {
                    // The first file is absent just after the hourly rotation, and the second one before it.
                }
            }
        }
        return text.toString();
    }

    /**
     * Keeps the standby from receiving entries from the leader's mfsmaster, and from fetching them from its agent. The
     * lease and the acknowledgements use datagrams, which still pass.
     */
    private void cutReplication() throws IOException, InterruptedException {
        String ports = cluster.lab().spec().ports().metaloggers() + ", " + AGENT_PORT;
        cluster.filterFirst(standby, "input", "iifname != lo tcp sport { " + ports + " } drop");
    }

    private void restoreReplication() throws IOException, InterruptedException {
        run(standby, "nft", "delete table ip fault");
    }

    private void freezeAgent(String host) throws IOException, InterruptedException {
        assertThat(cluster.lab().freeze(host, ProcessSelector.AGENT)).isPositive();
    }

    private void run(String host, String... command) throws IOException, InterruptedException {
        Commands.run(cluster.lab().host(host).namespace().inside(List.of(command)));
    }
}
