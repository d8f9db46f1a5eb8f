package org.mfsha.node.config;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeKind;

/** Validates configuration values against each other and against this host's files and network interfaces. */
final class ConfigChecks {
    private static final String AS_ROOT = "run this command as root";

    /** The size of sun_path is 108 bytes, including the terminating NUL (unix(7)). */
    static final int MAX_SOCKET_PATH_BYTES = 107;

    /** A lower limit probably lacks its unit. */
    private static final long MIN_DOWNLOAD_BYTES_PER_SECOND = 64 << 10;

    private final Settings settings;
    private final Host host;
    private final List<ConfigProblem> warnings;

    ConfigChecks(Settings settings, Host host, List<ConfigProblem> warnings) {
        this.settings = settings;
        this.host = host;
        this.warnings = warnings;
    }

    void check(List<Node> nodes, Optional<Node> self, List<VirtualIpConfig> virtualIps, MasterConfig master) {
        ElectionMode election = settings.value(Key.ELECTION);
        LocalConfig local = settings.source().local();
        checkPorts(master);
        checkNodes(nodes);
        checkVoters(nodes.stream().filter(node -> node.kind().votes()).toList(), election);
        checkElectionMode(nodes, election);
        checkTiming();
        checkLocal(local);
        self.ifPresent(this::checkSelf);
        if (self.filter(node -> node.kind().hasReplica()).isPresent()) {
            checkMaster(master, local);
            checkHooks();
            virtualIps.forEach(virtualIp -> checkVirtualIp(virtualIp, virtualIp.equals(virtualIps.getFirst()), nodes));
            if (virtualIps.size() > 1 && election == ElectionMode.EXTERNAL) {
                settings.report(
                        Key.VIRTUAL_IP,
                        "several virtual IPs are not supported with ELECTION = external",
                        "use one address, or set ELECTION = internal");
            }
        }
    }

    private void checkPorts(MasterConfig master) {
        long httpPort = settings.value(Key.HTTP_PORT);
        if (httpPort == settings.value(Key.AGENT_PORT)) {
            settings.report(
                    Key.HTTP_PORT,
                    "HTTP_PORT and AGENT_PORT are both " + httpPort,
                    "choose a different HTTP_PORT, or set it to 0 to disable HTTP");
        }
        for (Key<Long> key : List.of(Key.AGENT_PORT, Key.HTTP_PORT)) {
            int port = settings.value(key).intValue();
            if (master.ports().all().contains(port)) {
                String remedy = "choose a different " + key + ", or change mfsmaster's ports in " + master.cfg();
                settings.report(key, key + " = " + port + " conflicts with one of mfsmaster's ports", remedy);
            }
        }
    }

    private void checkNodes(List<Node> nodes) {
        if (nodes.stream().noneMatch(node -> node.kind() == NodeKind.CANDIDATE)) {
            settings.report(
                    Key.CANDIDATES,
                    "CANDIDATES does not list any node",
                    "set it to a list such as m1@10.77.0.11, m2@10.77.0.12");
        }
        Map<String, Node> names = new LinkedHashMap<>();

        for (Node node : nodes) {
            if (names.containsKey(node.name())) {
                settings.report(
                        keyOf(node),
                        "node name " + node.name() + " is used more than once",
                        "give every node a unique name");
            } else {
                names.values().forEach(other -> checkPair(node, other));
                names.put(node.name(), node);
            }
        }
    }

    private void checkPair(Node node, Node other) {
        if (node.addresses().all().stream().anyMatch(other::hasAddress)) {
            settings.report(
                    keyOf(node), node + " has the same address as " + other.name(), "give every node a unique address");
        } else if (!node.addresses().canReach(other.addresses())) {
            settings.report(
                    keyOf(node),
                    node + " cannot reach " + other + " because they have no IP version in common",
                    "give one of them both an IPv4 and an IPv6 address, separated by +");
        }
    }

    private static Key<?> keyOf(Node node) {
        return Key.listing(node.kind());
    }

    private void checkVoters(List<Node> nodes, ElectionMode election) {
        if (election != ElectionMode.MAJORITY || nodes.isEmpty()) {
            return;
        }
        if (nodes.size() < 3) {
            String message = "a cluster with " + nodes.size()
                    + " voter(s) cannot tolerate any failure because the quorum requires all of them";
            String remedy = "add a candidate, or add a witness, for example on a chunkserver host";
            warnings.add(settings.problem(Key.WITNESSES, message, remedy));
        } else if (nodes.size() % 2 == 0) {
            String message = nodes.size() + " voters tolerate no more failures than " + (nodes.size() - 1);
            warn(Key.WITNESSES, message, "add or remove a witness to get an odd number of voters");
        }
    }

    private void checkElectionMode(List<Node> nodes, ElectionMode election) {
        if (election != ElectionMode.EXTERNAL) {
            if (settings.isSet(Key.SETTLE_MILLIS)) {
                String message = "SETTLE_MILLIS is set, but it applies only to ELECTION = external";
                settings.report(Key.SETTLE_MILLIS, message, "remove SETTLE_MILLIS, or set ELECTION = external");
            }
            return;
        }
        if (nodes.stream().anyMatch(node -> node.kind() == NodeKind.WITNESS)) {
            String message = "witnesses are not supported with ELECTION = external";
            settings.report(Key.WITNESSES, message, "remove WITNESSES, or set ELECTION = internal");
        }
        if (nodes.stream().anyMatch(node -> node.kind() == NodeKind.REMOTE)) {
            String message = "remote standbys are not supported with ELECTION = external";
            settings.report(Key.REMOTE_STANDBYS, message, "remove REMOTE_STANDBYS, or set ELECTION = internal");
        }
        if (settings.value(Key.FAILBACK_SECONDS) > 0) {
            String message = "FAILBACK_SECONDS is not supported with ELECTION = external";
            settings.report(
                    Key.FAILBACK_SECONDS, message, "remove it, and configure preemption in the failover manager");
        }
        String mode = settings.source().text(Key.SYNCHRONOUS);
        String cause = "SYNCHRONOUS = " + mode + " requires a quorum, and ELECTION = external does not use one";
        String remedy = "set SYNCHRONOUS = off or ELECTION = internal";
        if (mode.equals("strict")) {
            settings.report(Key.SYNCHRONOUS, cause, remedy);
        } else if (mode.equals("on")) {
            warn(Key.SYNCHRONOUS, cause + ", so a host loss can lose the most recent changes", remedy);
        }
    }

    private void warn(Key<?> key, String message, String remedy) {
        warnings.add(settings.problem(key, message, remedy).asWarning());
    }

    private void checkTiming() {
        long lease = settings.value(Key.LEASE_MILLIS);
        long detection = settings.value(Key.DETECTION_MILLIS);
        if (detection < lease) {
            String message = "DETECTION_MILLIS = " + detection + " is less than LEASE_MILLIS = " + lease
                    + ", so an election could start while the leader's lease is still valid";
            settings.report(Key.DETECTION_MILLIS, message, "set it to " + lease + " or more");
        }
    }

    private void checkSelf(Node self) {
        for (InetAddress address : self.addresses().all()) {
            if (!host.hasAddress(address)) {
                String message = "the address " + Addresses.format(address) + " of node " + self.name()
                        + " is not currently assigned to any interface of this host";
                warn(Key.NODE_NAME, message, "check NODE_NAME; the agent waits until the address is assigned");
            }
        }
    }

    private void checkLocal(LocalConfig local) {
        int bytes = local.controlSocket().toString().getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_SOCKET_PATH_BYTES) {
            Key<?> key = settings.isSet(Key.CONTROL_SOCKET) ? Key.CONTROL_SOCKET : Key.DATA_PATH;
            String message = "the control socket path " + local.controlSocket() + " is too long (" + bytes + " bytes)";
            settings.report(
                    key, message, "set CONTROL_SOCKET to a path of at most " + MAX_SOCKET_PATH_BYTES + " bytes");
        }
        if (!host.isReadable(local.keyFile())) {
            String remedy = isHidden(local.keyFile())
                    ? AS_ROOT
                    : "create it once with `mfsha keygen " + local.keyFile() + "` and copy it to every node";
            settings.report(Key.KEY_FILE, "could not read the key file " + local.keyFile(), remedy);
        } else if (host.isAccessibleToOthers(local.keyFile())) {
            String message = "the key file " + local.keyFile() + " is accessible to group or others";
            settings.report(Key.KEY_FILE, message, "run `chmod 600 " + local.keyFile() + "`");
        }
    }

    /** Returns whether an unreadable file exists, or may exist. */
    private static boolean isHidden(Path file) {
        return !Files.notExists(file);
    }

    private void checkMaster(MasterConfig master, LocalConfig local) {
        if (!host.isExecutable(master.program())) {
            String message = "MASTER_PROGRAM " + master.program() + " is not an executable file";
            settings.report(Key.MASTER_PROGRAM, message, "install the moosefs-master package");
        }
        if (!host.isReadable(master.cfg())) {
            String remedy = isHidden(master.cfg())
                    ? AS_ROOT
                    : "join with a token from a candidate, or copy the example that comes with "
                            + "MooseFS (on Debian, from /usr/share/doc/moosefs-master/examples)";
            settings.report(Key.MASTER_CFG, "could not read MASTER_CFG " + master.cfg(), remedy);
        }
        if (!host.isExecutable(local.guardProgram())) {
            String message = "the guard program " + local.guardProgram() + " is not an executable file";
            settings.report(Key.GUARD_PROGRAM, message, "reinstall mfsha, or run `make build` in a source tree");
        }
        long downloadRate = settings.value(Key.DOWNLOAD_BYTES_PER_SECOND);
        if (downloadRate > 0 && downloadRate < MIN_DOWNLOAD_BYTES_PER_SECOND) {
            String message = "DOWNLOAD_BYTES_PER_SECOND = " + downloadRate + " is less than 64 KiB";
            settings.report(Key.DOWNLOAD_BYTES_PER_SECOND, message, "use a value such as 10MiB, or 0 for no limit");
        }
        if (overlaps(master.dataPath(), local.dataPath())) {
            String message =
                    "DATA_PATH = " + local.dataPath() + " and MASTER_DATA_PATH = " + master.dataPath() + " overlap";
            settings.report(
                    Key.DATA_PATH,
                    message,
                    "use a separate directory for DATA_PATH, because "
                            + "leftover files would take precedence in a restore");
        }
    }

    private void checkHooks() {
        Path path = settings.value(Key.HOOKS_PATH);
        if (settings.isSet(Key.HOOKS_PATH) && !host.isDirectory(path)) {
            warn(
                    Key.HOOKS_PATH,
                    "HOOKS_PATH " + path + " is not a directory, so no hooks will run",
                    "create the directory");
        }
    }

    private static boolean overlaps(Path left, Path right) {
        return left.startsWith(right) || right.startsWith(left);
    }

    private void checkVirtualIp(VirtualIpConfig virtualIp, boolean isFirst, List<Node> nodes) {
        nodes.stream()
                .filter(node -> node.hasAddress(virtualIp.address()))
                .findFirst()
                .ifPresent(node -> settings.report(
                        Key.VIRTUAL_IP,
                        "VIRTUAL_IP is also the address of node " + node.name(),
                        "use an unused address in the same subnet"));
        if (!isFirst && !host.hasInterface(virtualIp.interfaceName())) {
            // A missing interface for an additional virtual IP is not a configuration error, because the node must
            // still vote and can serve the other networks. The status reports it.
            return;
        }
        if (virtualIp.interfaceName().isEmpty()) {
            settings.report(
                    Key.INTERFACE,
                    "INTERFACE is not set for " + virtualIp.cidr()
                            + ", and no interface of this host is in that subnet",
                    "set INTERFACE to the interface that should hold the virtual IP");
        } else if (!host.hasInterface(virtualIp.interfaceName())) {
            String message = "interface " + virtualIp.interfaceName() + " does not exist on this host";
            settings.report(Key.INTERFACE, message, "set INTERFACE to one of the interfaces listed by `ip address`");
        } else if (host.hasOtherArp(virtualIp.interfaceName())) {
            settings.report(
                    Key.INTERFACE,
                    "interface " + virtualIp.interfaceName()
                            + " is not Ethernet, so mfsha cannot announce the virtual IP on it",
                    "use a virtual IP on an Ethernet interface, or a routed one with INTERFACE = lo");
        } else if (!virtualIp.isRouted()) {
            checkSubnet(virtualIp);
        } else if (virtualIp.prefixLength() != Integer.SIZE) {
            settings.report(
                    Key.VIRTUAL_IP,
                    "VIRTUAL_IP = " + virtualIp.cidr()
                            + " would make this host treat every address of that subnet as local when it is added to "
                            + virtualIp.interfaceName(),
                    "set VIRTUAL_IP = " + virtualIp.address().getHostAddress() + "/" + Integer.SIZE);
        }
    }

    private void checkSubnet(VirtualIpConfig virtualIp) {
        List<Host.AssignedAddress> assigned = host.addresses().stream()
                .filter(address -> address.interfaceName().equals(virtualIp.interfaceName()))
                .filter(address -> !address.address().equals(virtualIp.address()))
                .toList();
        boolean inside = assigned.stream()
                .anyMatch(address -> sameNetwork(address.address(), virtualIp.address(), address.prefixLength()));
        if (!assigned.isEmpty() && !inside) {
            Host.AssignedAddress first = assigned.getFirst();
            String message = "VIRTUAL_IP " + virtualIp.cidr() + " is outside the subnet of interface "
                    + virtualIp.interfaceName() + " (" + first.address().getHostAddress() + "/" + first.prefixLength()
                    + ")";
            settings.report(Key.VIRTUAL_IP, message, "use an address in that subnet, or set a different INTERFACE");
        }
    }

    static boolean sameNetwork(Inet4Address left, Inet4Address right, int prefixLength) {
        int mask = prefixLength == 0 ? 0 : -1 << (32 - prefixLength);
        return (bits(left) & mask) == (bits(right) & mask);
    }

    private static int bits(Inet4Address address) {
        return ByteBuffer.wrap(address.getAddress()).getInt();
    }
}
