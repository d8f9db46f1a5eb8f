package org.mfsha.cli.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.MasterInfo;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks the state reported by the mfsmaster at the virtual IP, whether or not mfsha manages it: metadata saves,
 * disconnected chunkservers, and the versions of chunkservers and clients.
 */
record ServingCheck(MasterInfo master, ChunkserverList chunkservers, ClientList clients) implements Check {
    @Override
    public String subject() {
        long connected =
                chunkservers.servers().stream().filter(Chunkserver::connected).count();
        return connected + " of " + chunkservers.servers().size() + " chunkservers connected";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        if (master.savedInForeground()) {
            findings.add(ProblemId.CONFIG_PROBLEM.problem(
                    Problem.CLUSTER,
                    "the serving mfsmaster could not save its metadata in the background",
                    "all clients were blocked while it saved in the "
                            + "foreground, and may be blocked again at the next save",
                    "add memory to its host, or allow memory overcommit there with `sysctl vm.overcommit_memory=1`"));
        }
        String missing = chunkservers.servers().stream()
                .filter(server -> !server.connected() && !server.maintenance())
                .map(Chunkserver::address)
                .collect(Collectors.joining(", "));
        if (!missing.isEmpty()) {
            findings.add(ProblemId.CHUNKSERVERS_DISCONNECTED.problem(
                    Problem.CLUSTER,
                    "some chunkservers are not connected: " + missing,
                    "data stored only on these chunkservers cannot be read",
                    "start them, and check that MASTER_HOST in their mfschunkserver.cfg resolves to the virtual IP"));
        }
        if (missing.isEmpty() && chunkservers.servers().stream().noneMatch(Chunkserver::connected)) {
            findings.add(ProblemId.CHUNKSERVERS_DISCONNECTED.problem(
                    Problem.CLUSTER,
                    "no chunkserver is connected",
                    "no file can be read or written",
                    "start the chunkservers, and check that their MASTER_HOST resolves to the virtual IP"));
        }
        Set<String> newer = servers(version -> version.compareTo(master.version()) > 0);
        if (!newer.isEmpty()) {
            findings.add(ProblemId.CHUNKSERVERS_NEWER.problem(
                    Problem.CLUSTER,
                    "some chunkservers are newer than mfsmaster " + master.version() + ": " + String.join(", ", newer),
                    "MooseFS requires the masters to be upgraded before the chunkservers",
                    "install the chunkservers' MooseFS version on all candidates"));
        }
        nextUpgradeStep().ifPresent(findings::add);
        return List.copyOf(findings);
    }

    /** Returns a note on the next upgrade step after the masters: first the chunkservers, then the clients. */
    private Optional<Problem> nextUpgradeStep() {
        Set<String> servers = servers(this::isOlder);
        Set<String> hosts = clients.clients().stream()
                .filter(client -> isOlder(client.version()))
                .map(client -> describe(client.address(), client.version()))
                .collect(Collectors.toCollection(TreeSet::new));
        if (servers.isEmpty() && hosts.isEmpty()) {
            return Optional.empty();
        }
        boolean serversNext = !servers.isEmpty();
        return Optional.of(ProblemId.PEERS_OLDER.problem(
                Problem.CLUSTER,
                (serversNext ? "some chunkservers" : "some clients") + " are older than mfsmaster " + master.version()
                        + ": " + String.join(", ", serversNext ? servers : hosts),
                "they still work, but mfsmaster may not use features that they lack, such as erasure coding",
                serversNext
                        ? "upgrade them one at a time, each only when all other chunkservers are "
                                + "connected and every chunk has all its copies; then upgrade the clients"
                        : "upgrade them when convenient"));
    }

    private boolean isOlder(MooseVersion version) {
        return version.compareTo(master.version()) < 0;
    }

    private Set<String> servers(Predicate<MooseVersion> filter) {
        return chunkservers.servers().stream()
                .filter(server -> server.connected() && filter.test(server.version()))
                .map(server -> describe(server.address(), server.version()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String describe(String address, MooseVersion version) {
        return address + " (" + version + ")";
    }
}
