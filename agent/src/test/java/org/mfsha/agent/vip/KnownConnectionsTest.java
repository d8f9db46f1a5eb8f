package org.mfsha.agent.vip;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PeerMessage.Connections;
import org.mfsha.linux.BootClock;

final class KnownConnectionsTest {
    private final KnownConnections known = new KnownConnections();

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 79, 80, 81, 200, 1000})
    void reassemblesConnectionListOfAnySize(int size) {
        known.replace(0, clients(3), Duration.ZERO);
        messages(1, 1, size).forEach(part -> known.accept(part));

        assertThat(known.all()).containsExactlyInAnyOrderElementsOf(clients(size));
    }

    @Test
    void acceptsReorderedAndDuplicateParts() {
        List<Connections> parts = messages(1, 1, 200);
        known.accept(parts.get(2));
        known.accept(parts.get(0));
        known.accept(parts.get(2));
        known.accept(parts.get(1));
        known.accept(parts.get(0));

        assertThat(known.all()).containsExactlyInAnyOrderElementsOf(clients(200));
    }

    @Test
    void keepsPreviousListUntilAllPartsHaveArrived() {
        known.replace(0, clients(3), Duration.ZERO);
        List<Connections> parts = messages(1, 1, 200);
        known.accept(parts.get(0));
        known.accept(parts.get(1));

        assertThat(known.all()).isEqualTo(clients(3));
    }

    @Test
    void replacesIncompleteListWithNextList() {
        known.accept(messages(1, 1, 200).get(0));
        messages(1, 2, 120).forEach(part -> known.accept(part));

        assertThat(known.all()).containsExactlyInAnyOrderElementsOf(clients(120));
    }

    @Test
    void doesNotCombinePartsOfDifferentLists() {
        known.accept(messages(1, 1, 150).get(0));
        known.accept(messages(1, 2, 150).get(1));

        assertThat(known.all()).isEmpty();
    }

    @Test
    void ignoresDelayedPartsOfOlderList() {
        List<Connections> delayed = messages(1, 1, 3);
        messages(1, 2, 5).forEach(part -> known.accept(part));

        delayed.forEach(part -> known.accept(part));

        assertThat(known.all()).hasSize(5);
    }

    @Test
    void shorterListFullyReplacesPreviousList() {
        messages(1, 1, 200).forEach(part -> known.accept(part));
        messages(1, 2, 2).forEach(part -> known.accept(part));

        assertThat(known.all()).isEqualTo(clients(2));
    }

    @Test
    void acceptsLowerSequenceNumberInNewEpoch() {
        messages(1, 1_000, 5).forEach(known::accept);
        messages(2, 1, 6).forEach(known::accept);

        assertThat(known.all()).isEqualTo(clients(6));
    }

    /** The new leader may be a previous leader whose agent had reached a higher sequence number before it restarted. */
    @Test
    void acceptsLowerSequenceNumberAfterThisNodeWasLeader() {
        messages(1, 9, 5).forEach(known::accept);
        known.replace(2, clients(4), Duration.ZERO);
        messages(3, 1, 6).forEach(known::accept);

        assertThat(known.all()).isEqualTo(clients(6));
    }

    @Test
    void ignoresListFromOlderEpoch() {
        messages(2, 1, 6).forEach(known::accept);
        messages(1, 9, 5).forEach(known::accept);
        assertThat(known.all()).isEqualTo(clients(6));

        known.replace(3, clients(4), Duration.ZERO);
        messages(2, 2, 5).forEach(known::accept);
        assertThat(known.all()).isEqualTo(clients(4));
    }

    @Test
    void outageIsUnknownUntilALeaderHasReportedItsConnections() {
        assertThat(known.outage()).isEmpty();

        messages(2, 1, 1).forEach(known::accept);

        assertThat(known.outage()).isPresent();
    }

    @Test
    void outageIncludesTheStallThatTheLeaderReported() {
        Duration stall = Duration.ofHours(1);

        KnownConnections.toMessages(2, 1, clients(1), stall, Duration.ZERO).forEach(known::accept);
        assertThat(known.outage().orElseThrow()).isGreaterThanOrEqualTo(stall);

        messages(2, 2, 1).forEach(known::accept);
        assertThat(known.outage().orElseThrow()).isLessThan(stall);
    }

    @Test
    void failureOfTheMasterCountsFromTheStartOfAHangOnlyUntilItRepliesAgain() {
        Duration hang = Duration.ofHours(1);
        assertThat(known.failedByNanos()).isEmpty();

        KnownConnections.toMessages(2, 1, clients(1), Duration.ZERO, hang).forEach(known::accept);
        long afterHang = BootClock.nanos();
        assertThat(known.failedByNanos().orElseThrow()).isLessThanOrEqualTo(afterHang - hang.toNanos());

        messages(2, 1, 1).forEach(known::accept);
        assertThat(known.failedByNanos().orElseThrow()).isGreaterThan(afterHang);
    }

    private static List<Connections> messages(long epoch, long sequence, int clients) {
        return KnownConnections.toMessages(epoch, sequence, clients(clients), Duration.ZERO, Duration.ZERO);
    }

    private static List<ClientConnection> clients(int count) {
        return IntStream.range(0, count).mapToObj(i -> client(i, 9421)).toList();
    }

    private static ClientConnection client(int number, int port) {
        return new ClientConnection(new InetSocketAddress("10.0.0.7", 10_000 + number), port);
    }
}
