package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.cli.doctor.DoctorReport;
import org.mfsha.cli.doctor.UnitsCheck;
import org.mfsha.core.NodeKind;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.checks.MountEntry;
import org.mfsha.node.checks.MovingAddressCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Guide;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Severity;

/**
 * Formats the output of {@code mfsha init} and {@code mfsha join}: the changes, the doctor's findings, and what is left
 * to do.
 */
public final class SetupReport {
    static final String INCOMPLETE = "\nThe setup is incomplete. Repeat this command to continue it,"
            + " or run `mfsha leave` on each host to undo it";

    /** Whether there will be placeholders depends on the chunkservers and the goals, which can change at any time. */
    private static final String PLACEHOLDERS = "\n\nNote: at a small site with MooseFS 4, mfsha registers full"
            + " placeholder chunkservers with port 0, which keep\nMooseFS from accepting outdated copies."
            + " MooseFS's web page counts them as abnormal servers; that needs no action.\nSee "
            + Guide.MOOSEFS_MONITORING.reference();

    private SetupReport() {}

    /** Returns the plan for a first node that is set up alone. */
    public static String plan(HostSetup setup) throws IOException {
        return overview(setup) + "\n" + changes(setup.name(), setup.changes());
    }

    static String overview(HostSetup first) throws IOException {
        Config config = first.node().config();
        Path installation = config.master().dataPath();
        String metadata = "none in " + installation + ", so the cluster creates an EMPTY file system";
        if (first.awaitsAdoption()) {
            metadata = "from the running mfsmaster, which keeps serving until you run `mfsha adopt`";
        } else if (new OutdatedInstallation(installation).hasMetadata()) {
            metadata = "from " + installation + "; the cluster serves it as soon as all agents run";
        }
        String nodes = config.cluster().nodes().stream()
                .map(node -> node
                        + (node.kind() == NodeKind.CANDIDATE
                                ? ""
                                : " (" + node.kind().label() + ")"))
                .collect(Collectors.joining(", "));
        String metaloggers = first.node().settings().getOrDefault("METALOGGERS", "");
        return "Cluster:    " + nodes + "\nVirtual IP: " + VirtualIpConfig.format(config.virtualIps())
                + "\nMetadata:   " + metadata + "\n"
                + (metaloggers.isEmpty() ? "" : "Metaloggers that may read the metadata: " + metaloggers + "\n")
                + MovingAddressCheck.of(config, true)
                        .warning()
                        .map(text -> "\nWarning: " + text + "\n")
                        .orElse("");
    }

    static String changes(String node, List<String> changes) {
        return "Changes on " + node + ":" + (changes.isEmpty() ? " none" : "\n  - " + String.join("\n  - ", changes));
    }

    /** Lists each finding once, under the names of the hosts that have it. */
    static String findingsByHost(Map<Problem, List<String>> hostsByFinding) {
        Map<List<String>, List<Problem>> groups = new LinkedHashMap<>();
        hostsByFinding.forEach((finding, hosts) ->
                groups.computeIfAbsent(hosts, _ -> new ArrayList<>()).add(finding));
        return groups.entrySet().stream()
                .map(group -> "\nFindings on " + String.join(", ", group.getKey()) + ":\n"
                        + text(group.getValue()).stripTrailing() + "\n")
                .collect(Collectors.joining());
    }

    private static String text(List<Problem> findings) {
        return new DoctorReport(findings, List.of(), List.of(), List.of()).text();
    }

    /** Returns the last lines for a cluster whose agents are running. */
    static String forCluster(HostSetup first, Set<Problem> findings) throws IOException {
        List<String> steps = new ArrayList<>();
        if (findings.stream().anyMatch(finding -> finding.severity() == Severity.CRITICAL)) {
            steps.add("Fix the critical findings above. `mfsha doctor` repeats the checks.");
        }
        return (first.awaitsAdoption()
                        ? "The cluster is ready to adopt the running mfsmaster."
                        : "The cluster has a leader.")
                + "\n\n" + remainingSteps(first, steps);
    }

    /** Returns the report for a first node that was set up alone. */
    public static String forFirstNode(HostSetup setup, List<Problem> findings) throws IOException, KeyException {
        String joins = setup.node().config().cluster().peers().stream()
                .map(other -> "\n  mfsha invite | ssh root@" + other.name() + " mfsha join")
                .collect(Collectors.joining());
        List<String> steps = List.of(
                "Join the other nodes, for example by running on this host:" + joins,
                "On every node, " + startStep(setup),
                "Wait until `mfsha status` shows "
                        + (setup.awaitsAdoption() ? "that this node is ready to adopt." : "a leader."));
        return summary(setup, findings) + remainingSteps(setup, steps);
    }

    /** Returns the report for a node that has joined a cluster. */
    public static String forJoinedNode(HostSetup setup, List<Problem> findings) throws KeyException {
        return summary(setup, findings) + "Next steps: " + startStep(setup);
    }

    private static String startStep(HostSetup setup) {
        return "run `mfsha doctor`, fix all critical findings, then run `systemctl enable --now "
                + UnitsCheck.unitOf(setup.node().config().source().file()) + "`.";
    }

    private static String remainingSteps(HostSetup first, List<String> earlier) throws IOException {
        Config config = first.node().config();
        List<String> steps = new ArrayList<>(earlier);
        if (first.awaitsAdoption()) {
            BootEdit.required(config).ifPresent(steps::add);
            HostNetwork.ofThisHost()
                    .nameAdvice(
                            config.virtualIpAddresses(), config.cluster().self().masterAddress(), masterNames(config))
                    .ifPresent(steps::add);
            steps.add("Run `mfsha adopt` on this host. Until then, your mfsmaster serves, also after a reboot.");
        }
        List<String> outside = MasterPeers.chunkserversOutsideCluster(config);
        if (!outside.isEmpty() || !first.awaitsAdoption()) {
            steps.add("Set " + ReconnectionDelay.SETTING + " for the chunkservers "
                    + (outside.isEmpty() ? "that are not listed above" : "on " + String.join(", ", outside))
                    + ":\n  echo '" + ReconnectionDelay.SETTING
                    + "' >>/etc/mfs/mfschunkserver.cfg && mfschunkserver reload");
        }
        steps.add("Make your backup job run `mfsha backup DIRECTORY`. "
                + config.master().dataPath() + " will not have the current metadata.\nSee "
                + Guide.BACK_UP.reference());
        steps.add("Run `mfsha doctor` on every node, and `mfsha test-failover DIRECTORY` with a directory on MooseFS.");
        return IntStream.range(0, steps.size())
                .mapToObj(i -> "\n  " + (i + 1) + ". " + steps.get(i).replace("\n", "\n     "))
                .collect(Collectors.joining("", "What is left to do:", PLACEHOLDERS));
    }

    /** Returns the names by which the mounts, the chunkserver and the metalogger of this host find their master. */
    private static Stream<String> masterNames(Config config) throws IOException {
        List<String> names = new ArrayList<>();
        for (String mount : Files.readAllLines(Path.of("/proc/mounts"), StandardCharsets.ISO_8859_1)) {
            String[] fields = mount.split(" ", -1);
            MountEntry.masterOf(fields[0], fields[2]).ifPresent(names::add);
        }
        for (String name : List.of("mfschunkserver.cfg", "mfsmetalogger.cfg")) {
            Path cfg = config.master().cfg().resolveSibling(name);
            if (Files.exists(cfg)) {
                MasterConfigFile.read(cfg).value("MASTER_HOST").ifPresent(names::add);
            }
        }
        return names.stream();
    }

    private static String summary(HostSetup setup, List<Problem> findings) throws KeyException {
        Config config = setup.node().config();
        return "This host is node " + config.cluster().self() + " in the cluster "
                + config.cluster().nodes()
                + config.virtualIp()
                        .map(virtualIp -> ", with virtual IP " + virtualIp.cidr())
                        .orElse("")
                + ".\nThe key fingerprint is "
                + KeyFile.fingerprint(setup.node().key())
                + ", which must be the same on every node.\n" + changes(setup.name(), setup.changes()) + "\n\n"
                + text(findings);
    }
}
