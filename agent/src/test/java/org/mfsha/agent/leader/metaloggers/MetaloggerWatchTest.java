package org.mfsha.agent.leader.metaloggers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Position;
import org.mfsha.linux.net.TcpConnections.Delivery;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.MetaloggerStatus.State;

final class MetaloggerWatchTest {
    private static final String HOST = "10.0.0.7";
    private static final Inet4Address ADDRESS = Inet4Address.ofLiteral(HOST);

    private final MetaloggerTable table = new MetaloggerTable();
    private final MetaloggerWatch watch = new MetaloggerWatch(table, 0);

    private static long at(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    private static InetSocketAddress peer(int port) {
        return new InetSocketAddress(ADDRESS, port);
    }

    private static KnownMetalogger known(int port, long seconds) {
        return new KnownMetalogger(HOST, List.of(port), new Position(1, seconds), Instant.ofEpochSecond(seconds));
    }

    private void observe(long seconds, long version, Delivery... deliveries) {
        watch.observe(List.of(deliveries), new Position(2, version), at(seconds), Instant.ofEpochSecond(seconds));
    }

    private MetaloggerStatus status(long seconds) {
        return watch.statuses(at(seconds)).getFirst();
    }

    @Test
    void positionAdvancesOnlyWhenItsBytesAreAcknowledged() {
        observe(1, 10, new Delivery(peer(1), 100, 90, false));
        observe(2, 20, new Delivery(peer(1), 200, 150, false));
        assertThat(status(2).position()).isEqualTo(new Position(2, 10));

        observe(3, 30, new Delivery(peer(1), 300, 199, false));
        assertThat(status(3).position()).isEqualTo(new Position(2, 10));

        observe(4, 40, new Delivery(peer(1), 400, 200, false));
        assertThat(status(4).position()).isEqualTo(new Position(2, 20));
        assertThat(status(4).state()).isEqualTo(State.CONNECTED);
    }

    @Test
    void connectionWithLastingBacklogIsStalledUntilItCatchesUp() {
        table.merge(known(1, 0));
        for (int second = 1; second <= 60; second++) {
            observe(second, second, new Delivery(peer(1), 100L * second + 100, 100L * second, true));
        }
        assertThat(status(60).state()).isEqualTo(State.STALLED);
        assertThat(watch.problems(at(60))).singleElement().asString().contains("does not keep up", "1:0");

        observe(61, 61, new Delivery(peer(1), 9_000, 9_000, false));
        observe(62, 61, new Delivery(peer(1), 9_008, 9_008, false));
        assertThat(watch.problems(at(62))).isEmpty();
    }

    @Test
    void shortConnectionIsNoMetalogger() {
        observe(1, 10, new Delivery(peer(1), 100, 100, false));
        observe(2, 10, new Delivery(peer(2), 100, 100, false));

        assertThat(table.all()).isEmpty();
    }

    @Test
    void absentHostIsReportedAfterMinuteAndTickledUntilItReturns() {
        table.merge(known(1, 0));
        observe(1, 10);
        assertThat(watch.takeTickles(at(1))).containsExactly(peer(1));
        assertThat(watch.takeTickles(at(2))).isEmpty();
        assertThat(status(1).state()).isEqualTo(State.ABSENT);
        assertThat(watch.problems(at(59))).isEmpty();
        assertThat(watch.problems(at(60))).singleElement().asString().contains("is not connected");
        assertThat(watch.takeTickles(at(100_000))).containsExactly(peer(1));

        observe(100_010, 10, new Delivery(peer(2), 0, 0, false));
        assertThat(watch.takeTickles(at(100_010))).isEmpty();
        assertThat(table.all().getFirst().ports()).containsExactly(2, 1);
    }

    @Test
    void secondMetaloggerOfConnectedHostIsTickledAfterTakeover() {
        table.merge(known(1, 0));
        observe(1, 10, new Delivery(peer(2), 0, 0, false));

        assertThat(watch.takeTickles(at(1))).containsExactly(peer(1));
    }

    @Test
    void leaderLearnsNewerConnectionFromAnotherNode() {
        List.of(known(1, 1), known(2, 2), known(3, 3), known(4, 4)).forEach(table::merge);
        List<KnownMetalogger> stored = table.all();
        assertThat(table.supersedes(stored)).isFalse();

        table.merge(known(5, 5));
        table.merge(known(1, 1));

        assertThat(table.all().getFirst().ports()).containsExactly(5, 4, 3, 2);
        assertThat(table.supersedes(stored)).isTrue();
    }

    @Test
    void hostIsForgottenWhenNoLongerAdmittedOrWhenUnnamedAndAbsentForWeek() {
        List<Subnet> named = List.of(new Subnet(ADDRESS, 32));
        List<Subnet> network = List.of(new Subnet(ADDRESS, 24));
        Instant late = Instant.EPOCH.plus(MetaloggerTable.MEMORY).plus(Duration.ofSeconds(1));
        table.merge(known(1, 0));

        table.forgetRetired(named, named, late);
        table.forgetRetired(network, network, late.minusSeconds(1));
        assertThat(table.all()).hasSize(1);

        table.forgetRetired(network, network, late);
        assertThat(table.all()).isEmpty();

        table.merge(known(1, 0));
        table.forgetRetired(List.of(), List.of(), Instant.EPOCH);
        assertThat(table.all()).isEmpty();
    }

    @Test
    void fileKeepsEntriesAndIsIgnoredWhenDamaged(@TempDir Path directory) throws IOException {
        var file = new MetaloggerFile(directory);
        file.save(List.of(known(1, 5)));
        assertThat(file.load()).containsExactly(known(1, 5));

        Files.writeString(directory.resolve("metaloggers"), "rubbish");
        assertThat(file.load()).isEmpty();
    }
}
