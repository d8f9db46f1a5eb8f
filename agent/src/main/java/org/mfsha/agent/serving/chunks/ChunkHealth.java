package org.mfsha.agent.serving.chunks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.mfsha.agent.status.ChunkCounts;
import org.mfsha.agent.status.PeerCounts;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;
import org.mfsha.agent.status.UnavailablePeer;
import org.mfsha.agent.status.UnavailablePeer.State;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.StorageClasses;

/**
 * Decides what the status reports about chunkservers and chunks, from successive samples of mfsmaster's state. Uses no
 * clock and performs no I/O. Not thread-safe.
 */
final class ChunkHealth {
    /** A chunkserver may restart within this time without a problem, unless chunks depend on it. */
    private static final long GRACE_NANOS = Duration.ofSeconds(15).toNanos();

    /** After an absence, for at most this long, a chunk with one copy is presumed to have lost the other one. */
    private static final long MAX_REPAIR_NANOS = Duration.ofHours(1).toNanos();

    /**
     * The state of mfsmaster after the registration.
     *
     * @param classes empty if they are unknown, or not {@linkplain #needsClasses needed}
     * @param waiting the missing chunks that may be on the absent chunkservers
     * @param sawThemVanish whether these chunks are known to have had a copy before that absence
     * @param uniqueMode whether CHUNKS_UNIQUE_MODE is set
     */
    record Sample(
            ChunkserverList list,
            ChunkProgress chunks,
            Optional<StorageClasses> classes,
            long waiting,
            boolean sawThemVanish,
            boolean uniqueMode) {}

    /** The description of one sample. Causes precede their consequences in the problems. */
    record Report(PeerCounts chunkservers, ChunkCounts chunks, List<Problem> problems) {}

    private record Absence(long sinceNanos, Instant since) {}

    private final UnaryOperator<String> hostName;
    private Map<String, Absence> absences = Map.of();
    private OptionalLong repairingSince = OptionalLong.empty();

    /** The number of new chunks that awaited their second copy before the latest absence. */
    private long usualBacklog;

    private long lastUnexpected;

    /** The absent chunkservers without which every chunk has had a second copy, such as retired ones. */
    private final Set<String> replaced = new HashSet<>();

    ChunkHealth(UnaryOperator<String> hostName) {
        this.hostName = hostName;
    }

    /** Returns whether the storage classes can change the report. At most sites, they normally cannot. */
    static boolean needsClasses(ChunkserverList list, ChunkProgress chunks, boolean uniqueMode) {
        return chunks.endangeredChunks() > 0
                || (!uniqueMode && !sharedHosts(list).isEmpty());
    }

    /** Describes the next sample. The wall clock's time is only displayed. */
    Report update(Sample sample, long nowNanos, Instant time) {
        List<Chunkserver> unusable = sample.list().unusable();
        Map<String, Absence> earlier = absences;
        absences = new HashMap<>();
        List<UnavailablePeer> peers = new ArrayList<>();
        boolean overdue = false;
        for (Chunkserver server : unusable) {
            Absence absence = earlier.getOrDefault(server.endpoint(), new Absence(nowNanos, time));
            absences.put(server.endpoint(), absence);
            State state = server.connected() ? State.NO_DISKS : server.maintenance() ? State.STOPPED : State.ABSENT;
            peers.add(new UnavailablePeer(
                    server.address(), server.address(), String.valueOf(server.port()), state, absence.since()));
            overdue |= state != State.STOPPED && nowNanos - absence.sinceNanos() >= GRACE_NANOS;
        }
        PeerCounts servers = PeerCounts.of(sample.list().servers().size() - peers.size(), peers, hostName);
        ChunkProgress chunks = sample.chunks();
        long endangered = countEndangered(sample, nowNanos);
        long atRisk = endangered + (sample.sawThemVanish() && chunks.highestMissingGoal() > 1 ? sample.waiting() : 0);

        List<Problem> problems = new ArrayList<>();
        List<String> hosts = servers.unavailable().stream()
                .map(UnavailablePeer::host)
                .distinct()
                .toList();
        if (overdue || (!hosts.isEmpty() && endangered + sample.waiting() > 0)) {
            problems.add(disconnected(servers, hosts));
        }
        if (sample.waiting() > 0) {
            problems.add(missing(sample.waiting(), hosts));
        }
        if (atRisk > 0 && sample.list().servers().size() > 1) {
            problems.add(endangered(atRisk, hosts));
        }
        sharedHost(sample).ifPresent(problems::add);
        long byDesign = chunks.singleCopyChunks() + chunks.endangeredChunks() - endangered;
        var counts = new ChunkCounts(chunks.totalChunks(), chunks.missingChunks(), endangered, byDesign);
        return new Report(servers, counts, List.copyOf(problems));
    }

    private long countEndangered(Sample sample, long now) {
        long all = sample.chunks().endangeredChunks();
        long unexpected = Math.min(
                all,
                sample.classes().map(StorageClasses::unexpectedlyEndangered).orElse(all));
        // A busy master can create a chunk between its two counts, so their difference must appear twice.
        long confirmed = unexpected == all || lastUnexpected > 0 ? unexpected : 0;
        lastUnexpected = unexpected;
        updateReplaced(sample);
        if (!replaced.containsAll(absences.keySet())) {
            repairingSince = OptionalLong.of(now);
        } else if (repairingSince.isEmpty()
                || all <= usualBacklog
                || now - repairingSince.getAsLong() > MAX_REPAIR_NANOS) {
            repairingSince = OptionalLong.empty();
            usualBacklog = sample.chunks().disconnecting() ? usualBacklog : all - unexpected;
        }
        if (sample.list().servers().size() < 2) {
            return 0; // A site with a single chunkserver has chosen to keep one copy, whatever its goals are.
        }
        return repairingSince.isPresent() ? all : confirmed;
    }

    private void updateReplaced(Sample sample) {
        replaced.retainAll(absences.keySet());
        if (sample.list().servers().size() - absences.size() < 2) {
            replaced.clear(); // No new chunk can get its second copy.
        } else if (sample.chunks().endangeredChunks() == 0 && !sample.chunks().disconnecting()) {
            // A connected chunkserver can report the loss of its disk before that of the chunks.
            sample.list().unusable().stream()
                    .filter(server -> !server.connected())
                    .forEach(server -> replaced.add(server.endpoint()));
        }
    }

    private static Problem disconnected(PeerCounts servers, List<String> hosts) {
        List<UnavailablePeer> peers = servers.unavailable();
        String names = PeerCounts.firstOf(peers.stream().map(UnavailablePeer::name), servers.absent());
        boolean onlyDisks = peers.stream().allMatch(peer -> peer.state() == State.NO_DISKS);
        return ProblemId.CHUNKSERVERS_DISCONNECTED.problem(
                subject(hosts),
                (peers.size() == 1 ? "the chunkserver " + names + " is" : "the chunkservers " + names + " are")
                        + (onlyDisks ? " without a working disk" : " unavailable"),
                onlyDisks
                        ? "check the disks with `mfscli -SHD`; no action is needed while they are being scanned"
                        : "run `systemctl status 'moosefs-chunkserver*'` on " + named(hosts)
                                + ", and check the network."
                                + " If a chunkserver is retired, remove it with `mfscli -CRC/ADDRESS/PORT`");
    }

    private static Problem missing(long count, List<String> hosts) {
        return ProblemId.CHUNKS_MISSING.problem(
                subject(hosts),
                ChunkCounts.phrase(count, "waits", "wait") + " for the chunkservers on " + named(hosts),
                "restore them and their disks. If that is impossible, accept the loss with mfsfilerepair");
    }

    private static Problem endangered(long count, List<String> hosts) {
        return ProblemId.CHUNKS_ENDANGERED.problem(
                subject(hosts),
                ChunkCounts.phrase(count, "has", "have") + " at most one current copy",
                hosts.isEmpty()
                        ? "no action is needed while this number falls, but stop no chunkserver. If it stays for"
                                + " 15 minutes, check the disks and their free space with `mfscli -SHD`"
                        : "bring back the chunkservers on " + named(hosts)
                                + ", and stop no other one until this has ended");
    }

    private Optional<Problem> sharedHost(Sample sample) {
        if (sample.uniqueMode()) {
            return Optional.empty();
        }
        List<Chunkserver> all = connected(sample.list());
        for (List<Chunkserver> servers : sharedHosts(sample.list())) {
            Optional<List<String>> classes = sample.classes().map(known -> known.fittingOnHost(servers, all));
            if (classes.filter(List::isEmpty).isEmpty()) {
                String host = hostName.apply(servers.getFirst().address());
                return Optional.of(ProblemId.CHUNKS_ENDANGERED.problem(
                        host,
                        host + " has several chunkservers, and can have all copies of a chunk"
                                + classes.map(names -> " (storage class " + named(names) + ")")
                                        .orElse(""),
                        "set CHUNKS_UNIQUE_MODE = 1 in mfsmaster.cfg, and run `mfsha apply`"));
            }
        }
        return Optional.empty();
    }

    /** Returns the chunkservers of each host that has several, unless it is the only host. */
    private static List<List<Chunkserver>> sharedHosts(ChunkserverList list) {
        Map<String, List<Chunkserver>> byHost = connected(list).stream()
                .collect(Collectors.groupingBy(Chunkserver::address, TreeMap::new, Collectors.toList()));
        return byHost.size() < 2
                ? List.of()
                : byHost.values().stream().filter(servers -> servers.size() > 1).toList();
    }

    private static List<Chunkserver> connected(ChunkserverList list) {
        return list.servers().stream().filter(Chunkserver::connected).toList();
    }

    private static String subject(List<String> hosts) {
        return hosts.size() == 1 ? hosts.getFirst() : Problem.CLUSTER;
    }

    private static String named(List<String> names) {
        return PeerCounts.firstOf(names.stream(), names.size());
    }
}
