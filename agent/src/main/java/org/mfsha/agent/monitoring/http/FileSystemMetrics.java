package org.mfsha.agent.monitoring.http;

import static org.mfsha.agent.monitoring.http.Metric.gauges;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.UnavailablePeer;

/** Defines the metrics about the file system. Every node exports the leader's values, and none that is unknown. */
final class FileSystemMetrics {
    static final List<Metric> ALL = List.of(
            gauges(
                    "mfsha_chunkservers",
                    "Chunkservers by state: connected, or absent, which includes those without a working disk.",
                    samples(
                            FileSystemStatus::chunkservers,
                            servers -> List.of(
                                    inState("connected", servers.connected()), inState("absent", servers.absent())))),
            gauges(
                    "mfsha_chunkserver_absent_since_timestamp_seconds",
                    "Time at which the current leader first missed a chunkserver, for up to 100 absent ones.",
                    samples(
                            FileSystemStatus::chunkservers,
                            servers -> servers.unavailable().stream()
                                    .map(FileSystemMetrics::since)
                                    .toList())),
            gauges(
                    "mfsha_mounts",
                    "Mounts by state: connected, absent or refused.",
                    samples(
                            FileSystemStatus::mounts,
                            mounts -> List.of(
                                    inState("connected", mounts.connected()),
                                    inState("absent", mounts.absent()),
                                    inState("refused", mounts.refused())))),
            gauges("mfsha_chunks", "Chunks that belong to files.", chunks(ChunkCounts::total)),
            gauges("mfsha_missing_chunks", "Chunks without a valid copy.", chunks(ChunkCounts::missing)),
            gauges(
                    "mfsha_endangered_chunks",
                    "Chunks that have one copy, although they should have more by now.",
                    chunks(ChunkCounts::endangered)),
            gauges("mfsha_single_copy_chunks", "Chunks that have one copy by design.", chunks(ChunkCounts::singleCopy)),
            gauges(
                    "mfsha_metalogger_up",
                    "1 if a metalogger is connected and keeps up, and 0 if it is absent or stalled.",
                    metaloggers(host -> Sample.of(host.state() == MetaloggerStatus.State.CONNECTED))),
            gauges(
                    "mfsha_metalogger_version",
                    "Metadata version up to which a metalogger's host has received the changelog.",
                    metaloggers(host -> Sample.of((double) host.position().version()))));

    private FileSystemMetrics() {}

    private static Sample inState(String state, int count) {
        return Sample.of(count).withLabel("state", state);
    }

    private static Sample since(UnavailablePeer server) {
        return Sample.of((double) server.since().getEpochSecond())
                .withLabel("host", server.host())
                .withLabel("endpoint", server.address() + ":" + server.instance());
    }

    private static Function<Snapshot, List<Sample>> metaloggers(Function<MetaloggerStatus, Sample> value) {
        return samples(
                FileSystemStatus::metaloggers,
                hosts -> hosts.stream()
                        .map(host -> value.apply(host).withLabel("address", host.address()))
                        .toList());
    }

    private static Function<Snapshot, List<Sample>> chunks(ToLongFunction<ChunkCounts> count) {
        return samples(FileSystemStatus::chunks, chunks -> List.of(Sample.of((double) count.applyAsLong(chunks))));
    }

    private static <T> Function<Snapshot, List<Sample>> samples(
            Function<FileSystemStatus, Optional<T>> part, Function<T, List<Sample>> values) {
        return snapshot ->
                snapshot.status().fileSystem().flatMap(part).map(values).orElse(List.of());
    }
}
