package org.mfsha.node.checks;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks the candidates' mfsmaster versions, and suggests the next step during a rolling upgrade. Standbys must be
 * upgraded before the leader, because a newer mfsmaster can read the data of an older one but not vice versa.
 *
 * @param leader the name of the leader, if there is one
 * @param running the version of the mfsmaster process on each candidate, where known; this includes the process that a
 *     standby has loaded
 * @param installed the version of the mfsmaster executable on each candidate, where known
 * @param formats the metadata format of each version, where known
 */
public record VersionsCheck(
        Optional<String> leader,
        Map<String, MooseVersion> running,
        Map<String, MooseVersion> installed,
        Map<MooseVersion, String> formats)
        implements Check {
    private static final MooseVersion OLDEST_TESTED = new MooseVersion(3, 0, 117);
    private static final MooseVersion NEWEST_TESTED = new MooseVersion(4, 59, 2);

    public VersionsCheck {
        running = Map.copyOf(running);
        installed = Map.copyOf(installed);
        formats = Map.copyOf(formats);
    }

    /** Creates the check for the whole cluster from the node statuses reported by a running agent. */
    public static VersionsCheck of(
            Optional<String> leader, List<NodeStatus> nodes, Map<String, MooseVersion> installed) {
        Map<String, MooseVersion> running = new HashMap<>();
        Map<MooseVersion, String> formats = new HashMap<>();
        for (NodeStatus node : nodes) {
            node.release().ifPresent(release -> {
                running.put(node.name(), release.version());
                release.format().ifPresent(format -> formats.put(release.version(), format));
            });
        }
        return new VersionsCheck(leader, running, installed, formats);
    }

    /** Creates the check for the version installed on a single host. */
    public static Check ofHost(String node, String versionOutput) {
        return MooseVersion.parse(versionOutput)
                .<Check>map(version -> new VersionsCheck(Optional.empty(), Map.of(), Map.of(node, version), Map.of()))
                .orElseGet(() -> unknownOn(node));
    }

    /** Reports that the version on a node could not be determined. */
    public static Check unknownOn(String node) {
        return new CheckFailed("the MooseFS version of " + node, "`mfsmaster -v` did not print a version");
    }

    @Override
    public String subject() {
        return installed.values().stream()
                .max(MooseVersion::compareTo)
                .map(version -> "MooseFS " + version)
                .orElse("MooseFS");
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        untested().ifPresent(findings::add);
        leaderVersion()
                .ifPresent(leaderVersion -> names(installed, version -> !canLoad(version, leaderVersion))
                        .ifPresent(older -> findings.add(ProblemId.MOOSEFS_OUTDATED.problem(
                                Problem.CLUSTER,
                                "MooseFS on " + older + " is older than version " + leaderVersion + " on the leader "
                                        + leader.orElseThrow(),
                                "that version may be unable to read the leader's metadata,"
                                        + " so these nodes cannot take over",
                                "install MooseFS " + leaderVersion
                                        + " on these nodes; the agent loads the new version automatically"))));
        if (findings.isEmpty()) {
            nextStep().ifPresent(findings::add);
        }
        return List.copyOf(findings);
    }

    /** Returns the next upgrade step if the candidates run different versions, otherwise empty. */
    public Optional<Problem> nextStep() {
        Optional<MooseVersion> newest = running.values().stream().max(MooseVersion::compareTo);
        Optional<MooseVersion> leaderVersion = leaderVersion();
        if (leaderVersion.isEmpty()) {
            return Optional.empty();
        }
        if (leaderVersion.equals(newest)) {
            return lastStep(leaderVersion.get());
        }
        String leaderName = leader.orElseThrow();
        MooseVersion version = newest.orElseThrow();
        String upgraded = names(running, version::equals).orElseThrow();
        Map<String, MooseVersion> standbys = new TreeMap<>(running);
        standbys.remove(leaderName);
        Optional<String> remaining = names(standbys, other -> !other.equals(version));
        return Optional.of(ProblemId.MOOSEFS_UPGRADE.problem(
                Problem.CLUSTER,
                "MooseFS is being upgraded from " + leaderVersion.get() + " to " + version
                        + ", which is already running on " + upgraded,
                "once an upgraded node has become the leader, older versions may be unable to read its metadata",
                remaining
                        .map(others -> "next, " + install(version, others))
                        .orElse("run `mfsha switchover " + upgraded.split(",", 2)[0] + "`, then "
                                + install(version, leaderName))));
    }

    /**
     * Returns a finding for the standbys that run an older version than the leader, but can still take over. Nodes that
     * are too old to take over are omitted, because a more serious finding lists them.
     */
    private Optional<Problem> lastStep(MooseVersion newest) {
        return names(running, version -> !version.equals(newest) && canLoad(version, newest))
                .map(older -> ProblemId.MOOSEFS_UPGRADE.problem(
                        Problem.CLUSTER,
                        "MooseFS on " + older + " is older than version " + newest + " on the leader",
                        "it has the same metadata format, so it can take over unless it rejects a changelog entry",
                        install(newest, older)));
    }

    /** The status knows only the running versions. After an installation, a process keeps its old one. */
    private static String install(MooseVersion version, String nodes) {
        return "install " + version + " on " + nodes + " unless `mfsmaster -v` already shows it there."
                + " Each agent loads it by itself";
    }

    private boolean canLoad(MooseVersion reader, MooseVersion writer) {
        return release(reader).canLoadMetadataOf(release(writer));
    }

    private MasterRelease release(MooseVersion version) {
        return new MasterRelease(version, Optional.ofNullable(formats.get(version)));
    }

    private Optional<MooseVersion> leaderVersion() {
        return leader.map(running::get);
    }

    private Optional<Problem> untested() {
        String untestedNodes = names(
                        installed,
                        version -> version.compareTo(OLDEST_TESTED) < 0 || version.compareTo(NEWEST_TESTED) > 0)
                .orElse("");
        return untestedNodes.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemId.MOOSEFS_UNTESTED.problem(
                        Problem.CLUSTER,
                        subject() + " on " + untestedNodes + " has not been tested with this version of mfsha",
                        "the tested MooseFS versions are " + OLDEST_TESTED + " to " + NEWEST_TESTED,
                        "check for a newer mfsha release, and test this "
                                + "combination on a non-production cluster first"));
    }

    private static Optional<String> names(Map<String, MooseVersion> versions, Predicate<MooseVersion> filter) {
        String names = new TreeMap<>(versions)
                .entrySet().stream()
                        .filter(entry -> filter.test(entry.getValue()))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.joining(", "));
        return names.isEmpty() ? Optional.empty() : Optional.of(names);
    }
}
