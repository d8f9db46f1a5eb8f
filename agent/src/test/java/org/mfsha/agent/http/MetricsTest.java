package org.mfsha.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.status.StatusExamples;
import org.mfsha.core.history.EpochRecord;

final class MetricsTest {
    private static String text(String node) {
        return Metrics.text(Snapshots.seenBy(node));
    }

    @Test
    void theTextFormatIsThatOfPrometheus() {
        assertThat(text("m1")).contains("""
                # HELP mfsha_leader 1 while this node's mfsmaster serves.
                # TYPE mfsha_leader gauge
                mfsha_leader 1
                """).contains("""
                # TYPE mfsha_takeovers_total counter
                mfsha_takeovers_total{reason="first-start"} 0
                mfsha_takeovers_total{reason="adoption"} 0
                mfsha_takeovers_total{reason="lease-lost"} 1
                """);
    }

    @Test
    void aFirstTakeoverOfAnyKindIsSeenAsAnIncrease() {
        assertThat(Stream.of(EpochRecord.Reason.values())
                        .filter(reason -> reason != EpochRecord.Reason.RENUMBERED) // nobody took over
                        .map(reason -> reason.name().toLowerCase(Locale.ROOT).replace('_', '-')))
                .allSatisfy(
                        reason -> assertThat(text("m1")).contains("mfsha_takeovers_total{reason=\"" + reason + "\"} "));
    }

    @Test
    void whatPeopleWriteCannotBreakALine() {
        assertThat(Sample.of(0.5).with("why", "a \"b\"\\\nc").line("x"))
                .isEqualTo("x{why=\"a \\\"b\\\"\\\\\\nc\"} 0.5\n");
    }

    @Test
    void eachNodeTellsItsOwnPart() {
        assertThat(text("m1")).contains("mfsha_leader 1\n", "mfsha_hot 0\n", "mfsha_lease_remaining_seconds 0.43\n");
        assertThat(text("m2")).contains("mfsha_leader 0\n", "mfsha_hot 1\n", "mfsha_lag_changes 3\n");
        assertThat(text("w1"))
                .contains("mfsha_leader 0\n", "mfsha_hot 0\n", "mfsha_info{node=\"w1\",kind=\"witness\"")
                .doesNotContain("mfsha_lag_changes ");
    }

    @Test
    void theOthersAreTheNodesThatAreNotThisOne() {
        assertThat(text("w1"))
                .contains("mfsha_peer_reachable{peer=\"m1\"} 1\n", "mfsha_peer_lag_changes{peer=\"m2\"} 3\n")
                .doesNotContain("peer=\"w1\"");
    }

    @Test
    void theLatestTakeoverIsToldByPhase() {
        assertThat(text("w1"))
                .contains(
                        "mfsha_last_takeover_duration_seconds{phase=\"asking\"} 0.02\n",
                        "mfsha_last_takeover_duration_seconds{phase=\"announce\"} 0.03\n",
                        "mfsha_last_takeover_lost_changes 7\n");
    }

    @Test
    void timesAreInSecondsAndSizesInBytes() {
        assertThat(text("m1"))
                .contains(
                        "mfsha_archive_bytes 4096\n",
                        "mfsha_verify_timestamp_seconds 1790000000\n",
                        "process_cpu_seconds_total 1.5\n",
                        "process_resident_memory_bytes 94371840\n");
    }

    @Test
    void exportsTheProgressOfARecovery() {
        assertThat(Metrics.text(Snapshots.recovering(StatusExamples.registering(9_500))))
                .contains(
                        "mfsha_recovery_active 1\n",
                        "mfsha_recovery_duration_seconds 9.5\n",
                        "mfsha_recovery_registration_remaining_seconds 14.2\n",
                        "mfsha_recovery_registered_copies 8400000\n",
                        "mfsha_recovery_expected_copies 20000000\n",
                        "mfsha_recovery_proxied_clients 12\n",
                        "mfsha_recovery_waiting_requests 5\n",
                        "mfsha_recovery_delayed_requests_total 130\n",
                        "mfsha_recovery_proxy_failed 0\n")
                .doesNotContain("mfsha_recovery_registration_duration_seconds");
    }

    @Test
    void exportsTheResultOfARecovery() {
        assertThat(Metrics.text(Snapshots.recovering(StatusExamples.recovered(Optional.of("no nft_tproxy")))))
                .contains(
                        "mfsha_recovery_active 0\n",
                        "mfsha_recovery_registration_duration_seconds 26\n",
                        "mfsha_recovery_proxy_failed 1\n");
    }
}
