package org.mfsha.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.node.config.Addresses;

final class LinksTest {
    private static final String LOCAL_ADDRESSES = "10.0.0.1+10.9.0.1";
    private static final InetAddress CLIENT_NETWORK_ADDRESS = InetAddress.ofLiteral("10.0.0.1");

    private final Links standby = links(LOCAL_ADDRESSES, "10.0.0.2+10.9.0.2");
    private final Links witness = links(LOCAL_ADDRESSES, "10.0.0.3");
    private final Link first = standby.all().getFirst();
    private final Link second = standby.all().getLast();

    private static Links links(String local, String remote) {
        return new Links(Link.between(
                Addresses.parse(local).withPort(1), Addresses.parse(remote).withPort(1)));
    }

    private static void runPingRounds(int count, Links links, Link... answering) {
        for (int i = 0; i < count; i++) {
            List.of(answering).forEach(links::onPong);
            links.endRound();
        }
    }

    private boolean isCutOff() {
        return Links.isCutOff(CLIENT_NETWORK_ADDRESS, List.of(standby, witness), 2);
    }

    @Test
    void pairsAddressesByIpVersionAndPosition() {
        assertThat(links("fd00::1+10.0.0.1+10.9.0.1", "10.0.0.2+fd00::2").all())
                .extracting(link -> Addresses.format(link.local().getAddress()) + " "
                        + Addresses.format(link.remote().getAddress()))
                .containsExactly("10.0.0.1 10.0.0.2", "fd00::1 fd00::2");
        assertThat(links("10.0.0.1", "fd00::2").best()).isEmpty();
    }

    @Test
    void toleratesFewLostPings() {
        runPingRounds(Links.ROUNDS_TO_FAIL - 1, standby, second);
        runPingRounds(1, standby, first, second);
        runPingRounds(Links.ROUNDS_TO_FAIL - 1, standby, second);
        assertThat(standby.failed()).isEmpty();
        assertThat(standby.best()).contains(first);
    }

    @Test
    void avoidsFailedLinkUntilItHasPassedProbation() {
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, second);
        assertThat(standby.failed()).containsExactly(first);

        runPingRounds(Links.ROUNDS_TO_RECOVER - 1, standby, first, second);
        assertThat(standby.failed()).isEmpty();
        assertThat(standby.best()).contains(second);

        runPingRounds(1, standby, first, second);
        assertThat(standby.best()).contains(first);
    }

    @Test
    void prefersJustRecoveredLinkOverFailingLink() {
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, second);
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, first);
        assertThat(standby.best()).contains(first);
    }

    @Test
    void switchesFromIpv6BackToIpv4AsSoonAsIpv4Responds() {
        Links both = links("10.0.0.1+fd00::1", "10.0.0.2+fd00::2");
        Link ipv4 = both.all().getFirst();
        Link ipv6 = both.all().getLast();
        runPingRounds(Links.ROUNDS_TO_FAIL, both, ipv6);
        assertThat(both.best()).contains(ipv6);

        runPingRounds(1, both, ipv4, ipv6);
        assertThat(both.best()).contains(ipv4);
    }

    @Test
    void marksNoLinkFailedWhenUnreachableNodeReturns() {
        runPingRounds(100, standby);
        runPingRounds(1, standby, second);
        assertThat(standby.failed()).isEmpty();
        assertThat(standby.best()).contains(first);
    }

    @Test
    void isCutOffOnlyIfQuorumIsUnreachableOnClientNetwork() {
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, second);
        assertThat(isCutOff()).isFalse();

        runPingRounds(Links.ROUNDS_TO_FAIL, witness);
        assertThat(isCutOff()).isTrue();
    }

    @Test
    void failureOfOtherNetworkDoesNotCutNodeOffFromClients() {
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, first);
        runPingRounds(Links.ROUNDS_TO_FAIL, witness);
        assertThat(isCutOff()).isFalse();
    }

    @Test
    void completelyUnreachableNodesDoNotCountAsNetworkFailure() {
        runPingRounds(Links.ROUNDS_TO_FAIL, standby, second);
        runPingRounds(Links.ROUNDS_TO_FAIL, standby);
        runPingRounds(Links.ROUNDS_TO_FAIL, witness);
        assertThat(standby.failed()).isEmpty();
        assertThat(isCutOff()).isFalse();
    }
}
