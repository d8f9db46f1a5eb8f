package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.UnavailablePeer;

final class MetricsTest {
    private static String text(String node) {
        return Metrics.format(Snapshots.seenBy(node));
    }

    @Test
    void usesPrometheusTextFormat() {
        assertThat(text("m1")).contains("""
                # HELP mfsha_leader 1 if this node is the leader and its mfsmaster is serving, otherwise 0.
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
    void countsProblemsForEachId() {
        assertThat(text("m1"))
                .contains(
                        "mfsha_problems{id=\"changes-lost\",severity=\"critical\",impact=\"data-at-risk\"} 1\n",
                        "mfsha_problems{id=\"master-hung\",severity=\"critical\",impact=\"outage\"} 0\n");
    }

    @Test
    void exportsTakeoverCounterForEveryReasonBeforeFirstOccurrence() {
        assertThat(Stream.of(EpochRecord.Reason.values())
                        .filter(reason -> reason != EpochRecord.Reason.EPOCH_BUMP) // an epoch bump is not a takeover
                        .map(reason -> reason.name().toLowerCase(Locale.ROOT).replace('_', '-')))
                .allSatisfy(
                        reason -> assertThat(text("m1")).contains("mfsha_takeovers_total{reason=\"" + reason + "\"} "));
    }

    @Test
    void escapesLabelValues() {
        assertThat(Sample.of(0.5).withLabel("why", "a \"b\"\\\nc").format("x"))
                .isEqualTo("x{why=\"a \\\"b\\\"\\\\\\nc\"} 0.5\n");
    }

    @Test
    void exportsMetricsMatchingRoleOfNode() {
        assertThat(text("m1"))
                .contains("mfsha_leader 1\n", "mfsha_hot_standby 0\n", "mfsha_lease_remaining_seconds 0.43\n");
        assertThat(text("m2"))
                .contains("mfsha_leader 0\n", "mfsha_hot_standby 1\n", "mfsha_replication_lag_entries 3\n");
        assertThat(text("w1"))
                .contains("mfsha_leader 0\n", "mfsha_hot_standby 0\n", "mfsha_info{node=\"w1\",kind=\"witness\"")
                .doesNotContain("mfsha_replication_lag_entries ");
    }

    @Test
    void peerMetricsExcludeLocalNode() {
        assertThat(text("w1"))
                .contains(
                        "mfsha_peer_reachable{peer=\"m1\"} 1\n", "mfsha_peer_replication_lag_entries{peer=\"m2\"} 3\n")
                .doesNotContain("peer=\"w1\"");
    }

    @Test
    void exportsPhaseDurationsOfLatestTakeover() {
        assertThat(text("w1"))
                .contains(
                        "mfsha_last_takeover_duration_seconds{phase=\"vote\"} 0.02\n",
                        "mfsha_last_takeover_duration_seconds{phase=\"announce\"} 0.03\n",
                        "mfsha_last_takeover_lost_changes 7\n");
    }

    @Test
    void exportsTimesInSecondsAndSizesInBytes() {
        assertThat(text("m1"))
                .contains(
                        "mfsha_archive_bytes 4096\n",
                        "mfsha_verify_timestamp_seconds 1790000000\n",
                        "process_cpu_seconds_total 1.5\n",
                        "process_resident_memory_bytes 94371840\n");
    }

    @Test
    void exportsTheProgressOfARecovery() {
        assertThat(Metrics.format(Snapshots.recovering(StatusExamples.registering(9_500))))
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
        assertThat(Metrics.format(Snapshots.recovering(StatusExamples.recovered(Optional.of("no nft_ct")))))
                .contains(
                        "mfsha_recovery_active 0\n",
                        "mfsha_recovery_registration_duration_seconds 26\n",
                        "mfsha_recovery_proxy_failed 1\n");
    }

    @Test
    void exportsStateAndVersionOfEachMetalogger() {
        var stalled =
                new MetaloggerStatus("10.0.0.7", MetaloggerStatus.State.STALLED, new Position(2, 90), Instant.EPOCH);
        var fileSystem = new FileSystemStatus(
                Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(List.of(stalled)), Optional.empty());

        assertThat(Metrics.format(Snapshots.withStatus(
                        StatusExamples.describing(Snapshots.seenBy("w1").status(), fileSystem))))
                .contains(
                        "mfsha_metalogger_up{address=\"10.0.0.7\"} 0\n",
                        "mfsha_metalogger_version{address=\"10.0.0.7\"} 90\n");
    }

    @Test
    void exportsOnlyTheKnownPartsOfTheFileSystem() {
        var absent = new UnavailablePeer("m3", "10.0.0.3", "9422", UnavailablePeer.State.ABSENT, Instant.EPOCH);
        var fileSystem = new FileSystemStatus(
                Optional.of(new PeerCounts(2, 1, 0, List.of(absent))),
                Optional.empty(),
                Optional.of(new ChunkCounts(90, 3, 4, 5)));

        assertThat(Metrics.format(Snapshots.withStatus(
                        StatusExamples.describing(Snapshots.seenBy("w1").status(), fileSystem))))
                .contains(
                        "mfsha_chunkservers{state=\"absent\"} 1\n",
                        "{host=\"m3\",endpoint=\"10.0.0.3:9422\"} 0\n",
                        "mfsha_missing_chunks 3\n",
                        "mfsha_endangered_chunks 4\n",
                        "mfsha_single_copy_chunks 5\n")
                .doesNotContain("mfsha_mounts");
    }
}
