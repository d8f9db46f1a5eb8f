package org.mfsha.agent.leader.connections;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.SessionList.Session;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports the absent mounts that hold file locks, from successive lists of mfsmaster's sessions. A disconnected session
 * cannot change its locks, so they are requested once for each absence. Uses no clock and performs no I/O. Not
 * thread-safe.
 */
final class AbsentLocks {
    private final UnaryOperator<String> hostName;
    private final Map<Long, Integer> lockedFiles = new HashMap<>();
    private final Set<Long> examined = new HashSet<>();
    private Set<Long> disconnected = Set.of();
    private Set<String> connectedHosts = Set.of();
    private List<Session> absent = List.of();

    /** The absent sessions, and those that will be absent in the next list unless they reconnect. */
    private List<Long> awaited = List.of();

    AbsentLocks(UnaryOperator<String> hostName) {
        this.hostName = hostName;
    }

    /**
     * Records the next list. A mount is absent if it was disconnected in the previous one too.
     *
     * @param isRefused tests whether a session tries to reconnect; {@link MountHealth} reports that
     */
    void update(List<Session> sessions, LongPredicate isRefused) {
        Set<Long> before = disconnected;
        disconnected = sessions.stream()
                .filter(session -> !session.connected())
                .map(Session::id)
                .collect(Collectors.toSet());
        connectedHosts = sessions.stream()
                .filter(Session::connected)
                .map(Session::address)
                .collect(Collectors.toSet());
        absent = sessions.stream()
                .filter(session ->
                        !session.connected() && before.contains(session.id()) && !isRefused.test(session.id()))
                .toList();
        awaited = disconnected.stream().filter(id -> !isRefused.test(id)).toList();
        lockedFiles.keySet().retainAll(disconnected);
        examined.retainAll(disconnected);
    }

    /** Returns the absent sessions whose locks are not all known yet. */
    List<Long> unexamined() {
        return absent.stream()
                .map(Session::id)
                .filter(id -> !examined.contains(id))
                .toList();
    }

    /** Records how many locked files of a session have been found so far. */
    void onFound(long session, int files, boolean isComplete) {
        lockedFiles.put(session, files);
        if (isComplete) {
            examined.add(session);
        }
    }

    Optional<Problem> problem() {
        List<Session> holders =
                absent.stream().filter(session -> lockedFiles(session) > 0).toList();
        if (holders.isEmpty()) {
            return Optional.empty();
        }
        int files = holders.stream().mapToInt(this::lockedFiles).sum();
        String names = PeerCounts.firstOf(
                holders.stream().map(session -> hostName.apply(session.address()) + ":" + session.mountPoint()),
                holders.size());
        boolean isPartial = !examined.containsAll(awaited);
        boolean isOneHost = holders.stream().map(Session::address).distinct().count() == 1;
        String host = hostName.apply(holders.getFirst().address());
        return Optional.of(ProblemId.ABSENT_MOUNT_HOLDS_LOCKS.problem(
                isOneHost ? host : Problem.CLUSTER,
                (holders.size() == 1 ? "the absent mount " + names + " holds" : "the absent mounts " + names + " hold")
                        + " locks on " + (isPartial ? "at least " : "") + (files == 1 ? "1 file" : files + " files")
                        + (isPartial ? "; the search continues" : ""),
                "programs that need these locks cannot start on any host",
                isOneHost ? remedy(host, holders) : "for each of these hosts that is off, run `mfsha evict HOST`"));
    }

    private int lockedFiles(Session session) {
        return lockedFiles.getOrDefault(session.id(), 0);
    }

    private String remedy(String host, List<Session> holders) {
        if (!connectedHosts.contains(holders.getFirst().address())) {
            return "if " + host + " is off, run `mfsha evict " + host + "`; if it has rebooted, add `--session "
                    + holders.getFirst().id() + "`; if it is only cut off, restore its network";
        }
        return host + " has another mount that is connected; if it has rebooted since, run `mfsha evict " + host
                + " --session " + holders.getFirst().id() + "`";
    }
}
