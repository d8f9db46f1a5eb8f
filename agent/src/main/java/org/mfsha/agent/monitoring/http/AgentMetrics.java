package org.mfsha.agent.monitoring.http;

import static org.mfsha.agent.monitoring.http.Metric.counter;
import static org.mfsha.agent.monitoring.http.Metric.counters;
import static org.mfsha.agent.monitoring.http.Metric.gauge;
import static org.mfsha.agent.monitoring.http.Metric.gauges;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Verification;
import org.mfsha.node.status.Verification.Result;

/** Defines the metrics about the agent itself: messaging, the archive, replica verification and process resources. */
final class AgentMetrics {
    private static final List<Result> RESULTS = List.of(Result.EQUAL, Result.DIFFERENT, Result.FAILED);

    static final List<Metric> ALL = List.of(
            gauge(
                    "mfsha_core_idle_seconds",
                    "Time since the core thread, which makes the election decisions, was "
                            + "last active. It normally runs at least every 0.25 s.",
                    snapshot -> snapshot.coreIdleMillis() / Metrics.MILLIS_PER_SECOND),
            counter(
                    "mfsha_messages_sent_total",
                    "Datagrams sent to other agents.",
                    snapshot -> snapshot.transport().sent()),
            counter(
                    "mfsha_messages_received_total",
                    "Datagrams received from other agents and accepted.",
                    snapshot -> snapshot.transport().received()),
            counter(
                    "mfsha_message_send_failures_total",
                    "Datagrams that could not be sent because of a local network error.",
                    snapshot -> snapshot.transport().sendFailures()),
            counters(
                    "mfsha_messages_rejected_total",
                    "Received datagrams that were dropped, by reason. The reason "
                            + "undecryptable indicates a different cluster key or an unknown sender.",
                    snapshot -> Stream.of(DropReason.values())
                            .map(reason ->
                                    Sample.of(rejected(snapshot, reason)).withLabel("reason", RecordJson.label(reason)))
                            .toList()),
            gauges(
                    "mfsha_archive_bytes",
                    "Total size of the archived checkpoints and changelogs, excluding quarantined files.",
                    ofArchive(ArchiveStatus::bytes)),
            gauges("mfsha_archive_files", "Number of files in the archive.", ofArchive(ArchiveStatus::files)),
            gauges(
                    "mfsha_archive_last_success_timestamp_seconds",
                    "Unix time at which all pending files were last archived. A "
                            + "candidate checks for pending files every ten seconds.",
                    ofArchive(archive -> archive.lastArchivedMillis() / Metrics.MILLIS_PER_SECOND)),
            gauges(
                    "mfsha_verify_result",
                    "Result of the latest verification of this node's replica against the "
                            + "leader's metadata: 1 for the result that occurred, 0 for the others.",
                    ofVerification(last -> RESULTS.stream()
                            .map(result ->
                                    Sample.of(result == last.result()).withLabel("result", RecordJson.label(result)))
                            .toList())),
            gauges(
                    "mfsha_verify_timestamp_seconds",
                    "Unix time at which the latest verification finished.",
                    ofVerification(
                            last -> List.of(Sample.of(last.finishedAt().toEpochMilli() / Metrics.MILLIS_PER_SECOND)))),
            gauges(
                    "mfsha_verify_duration_seconds",
                    "Duration of the latest verification.",
                    ofVerification(last -> List.of(Sample.of(last.millis() / Metrics.MILLIS_PER_SECOND)))),
            counter(
                    "process_cpu_seconds_total",
                    "Total CPU time used by the agent.",
                    snapshot -> snapshot.processStats().get().cpuMillis() / Metrics.MILLIS_PER_SECOND),
            gauge(
                    "process_resident_memory_bytes",
                    "Resident memory size of the agent.",
                    snapshot -> snapshot.processStats().get().residentBytes()),
            gauge(
                    "process_start_time_seconds",
                    "Unix time at which the agent started.",
                    snapshot -> snapshot.processStats().get().startedAtMillis() / Metrics.MILLIS_PER_SECOND),
            gauge(
                    "process_open_fds",
                    "Number of file descriptors that the agent has open, including sockets.",
                    snapshot -> snapshot.processStats().get().openFiles()));

    private AgentMetrics() {}

    private static double rejected(Snapshot snapshot, DropReason reason) {
        Map<DropReason, Long> rejected = snapshot.transport().rejected();
        return rejected.getOrDefault(reason, 0L);
    }

    private static Function<Snapshot, List<Sample>> ofArchive(Function<ArchiveStatus, Number> value) {
        return snapshot -> snapshot.archive().stream()
                .map(archive -> Sample.of(value.apply(archive).doubleValue()))
                .toList();
    }

    private static Function<Snapshot, List<Sample>> ofVerification(Function<Verification, List<Sample>> samples) {
        return snapshot -> snapshot.verification().map(samples).orElse(List.of());
    }
}
