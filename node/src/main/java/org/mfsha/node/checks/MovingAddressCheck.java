package org.mfsha.node.checks;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.NodeKind;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.Directories;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.ChunkserverAddresses;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Finds everything on this host that is tied to a virtual IP. A chunkserver is an obstacle to the setup and to the
 * adoption. Other programs are only listed, because they may be meant to serve only on the leader.
 *
 * <p>Before the adoption, a chunkserver without any setting is usually registered at the future virtual IP, because it
 * connects from that address. That is no obstacle: the next mfsmaster sees the host's own address.
 *
 * @param settings the lines of configuration files that give a chunkserver a virtual IP
 * @param sockets the sockets that are bound to a virtual IP, except for those of mfsmaster
 * @param registered the endpoints at a virtual IP that the unmanaged mfsmaster lists, and that would remain there
 */
public record MovingAddressCheck(List<Setting> settings, List<Listeners.Bound> sockets, List<String> registered)
        implements Check {
    private static final String CHUNKSERVER = "mfschunkserver";
    private static final String LISTEN_HOST = "CSSERV_LISTEN_HOST";
    private static final String BIND_HOST = "BIND_HOST";
    private static final String WRONG_COPIES =
            "clients would send that chunkserver's data to whichever host is the leader, and its own copies would"
                    + " become wrong";

    /** A reload cannot bind all addresses while the old socket is open (csserv.c, csserv_reload; 3.0.117 to 4.59.2). */
    private static final String RESTART = "and restart that chunkserver; a reload is not enough";

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_LISTED = 20;

    /**
     * A line that names a virtual IP.
     *
     * @param line its number, from 1
     * @param key the key in mfschunkserver.cfg; empty for a line of mfsipmap.cfg
     */
    public record Setting(Path file, int line, String key) {}

    /** Copies the lists. */
    public MovingAddressCheck {
        settings = List.copyOf(settings);
        sockets = List.copyOf(sockets);
        registered = List.copyOf(registered);
    }

    /**
     * Collects the facts about this host, and can wait for DNS. Chunkservers on other hosts are found only if they are
     * connected.
     *
     * @param beforeFirstLeader if false, only chunkservers are reported, and the leader examines the registrations
     */
    public static MovingAddressCheck of(Config config, boolean beforeFirstLeader) throws IOException {
        // The virtual IP of a remote standby is not in use.
        if (config.virtualIps().isEmpty() || config.cluster().self().kind() == NodeKind.REMOTE) {
            return new MovingAddressCheck(List.of(), List.of(), List.of());
        }
        List<Inet4Address> virtualIps = config.virtualIpAddresses();
        Set<Integer> masterPorts = config.master().ports().all();
        return new MovingAddressCheck(
                settings(config.master().cfg(), virtualIps, NameResolver.ofThisHost()),
                Listeners.boundTo(virtualIps).stream()
                        .filter(socket ->
                                !masterPorts.contains(socket.listener().port()))
                        .filter(socket -> socket.listener().port() != config.value(Key.HTTP_PORT))
                        .filter(socket -> beforeFirstLeader || isChunkserver(socket))
                        .toList(),
                beforeFirstLeader && Host.local().hasAddress(virtualIps.getFirst()) ? registered(config) : List.of());
    }

    static List<Setting> settings(Path masterCfg, List<Inet4Address> virtualIps, NameResolver resolver)
            throws IOException {
        List<Setting> found = new ArrayList<>();
        for (Path path : chunkserverFiles(masterCfg)) {
            MasterConfigFile file = MasterConfigFile.read(path);
            for (String key : List.of(LISTEN_HOST, BIND_HOST)) {
                if (file.value(key)
                        .filter(value -> !value.equals("*"))
                        .flatMap(resolver::resolve)
                        .filter(virtualIps::contains)
                        .isPresent()) {
                    found.add(new Setting(path, file.lineOf(key).orElseThrow(), key));
                }
            }
        }
        if (Files.isReadable(masterCfg)) {
            String ipMap = SettingsFile.IP_MAP.read(masterCfg).orElse("");
            for (int line : ChunkserverAddresses.movingMappings(ipMap, virtualIps)) {
                found.add(new Setting(SettingsFile.IP_MAP.path(masterCfg), line, ""));
            }
        }
        return found;
    }

    /** MooseFS's unit moosefs-chunkserver@NAME uses /etc/mfs-NAME/mfschunkserver.cfg (systemd/, 4.59.2). */
    private static List<Path> chunkserverFiles(Path masterCfg) throws IOException {
        Path directory = requireNonNull(masterCfg.toAbsolutePath().getParent());
        List<Path> files = new ArrayList<>(Directories.matching(directory, CHUNKSERVER + "*.cfg"));
        for (Path instance : Directories.matching(directory.resolve("..").normalize(), "mfs-*")) {
            files.add(instance.resolve(CHUNKSERVER + ".cfg"));
        }
        return files.stream().filter(Files::isRegularFile).distinct().sorted().toList();
    }

    private static List<String> registered(Config config) throws IOException {
        List<Inet4Address> virtualIps = config.virtualIpAddresses();
        var endpoint = new InetSocketAddress(
                virtualIps.getFirst(), config.master().ports().clients());
        List<String> endpoints;
        try (MasterProbe master = MasterProbe.connect(endpoint, PROBE_TIMEOUT)) {
            endpoints = master.chunkservers().servers().stream()
                    .filter(server -> server.connected()
                            && virtualIps.contains(server.socketAddress().getAddress()))
                    .map(Chunkserver::endpoint)
                    .toList();
        } catch (IOException _) {
            return List.of(); // No mfsmaster may be running yet. The next one refuses such a chunkserver in any case.
        }
        long fromVirtualIp =
                TcpConnections.established(
                                virtualIps, Set.of(config.master().ports().chunkservers()))
                        .stream()
                        .filter(connection -> connection.remote().getAddress().equals(virtualIps.getFirst()))
                        .count();
        return endpoints.size() <= fromVirtualIp && willHaveOwnAddress(config) ? List.of() : endpoints;
    }

    /** The setup adds the node's address in the subnet of the virtual IP, if it is still missing. */
    private static boolean willHaveOwnAddress(Config config) {
        Node self = config.cluster().self();
        VirtualIpConfig virtualIp = config.virtualIps().getFirst();
        return (virtualIp.prefixLength() < Integer.SIZE
                        && virtualIp.addressInSubnet(self).isPresent())
                || ChunkserverAddresses.own(
                                self, config.virtualIpAddresses(), Host.local().addresses())
                        .isPresent();
    }

    private static boolean isChunkserver(Listeners.Bound socket) {
        return socket.listener().program().equals(CHUNKSERVER);
    }

    @Override
    public String subject() {
        return "programs that are tied to the virtual IP";
    }

    @Override
    public List<Problem> findings() {
        return Stream.concat(obstacles().stream(), otherPrograms().stream()).toList();
    }

    /** Returns the reason to refuse a setup or an adoption, followed by the other programs; empty if there is none. */
    public Optional<String> refusal() {
        return obstacles().isEmpty()
                ? Optional.empty()
                : Optional.of(findings().stream().map(MovingAddressCheck::text).collect(Collectors.joining("\n")));
    }

    /** Returns a warning that lists the other programs, or empty if there are none. */
    public Optional<String> warning() {
        return otherPrograms().map(MovingAddressCheck::text);
    }

    private static String text(Problem finding) {
        return finding.summary() + ":\n" + finding.detail().indent(2) + "  Remedy: " + finding.remedy();
    }

    /** Reports only the most exact evidence, because a setting also causes a socket and a registration. */
    private List<Problem> obstacles() {
        if (!settings.isEmpty()) {
            return settings.stream().map(MovingAddressCheck::obstacle).toList();
        }
        List<Problem> running = sockets.stream()
                .filter(MovingAddressCheck::isChunkserver)
                .limit(MAX_LISTED)
                .map(socket -> ProblemId.CHUNKSERVER_ADDRESS_MOVES.local(
                        "a running chunkserver listens on a virtual IP: " + socket,
                        WRONG_COPIES,
                        "set " + LISTEN_HOST + " = * in the file with which it was started, " + RESTART))
                .toList();
        return !running.isEmpty() || registered.isEmpty()
                ? running
                : List.of(ProblemId.CHUNKSERVER_ADDRESS_MOVES.local(
                        "mfsmaster lists a chunkserver at a virtual IP: " + String.join(", ", registered),
                        WRONG_COPIES,
                        "set " + LISTEN_HOST + " = * in its mfschunkserver.cfg, set " + BIND_HOST + " to its host's own"
                                + " address, and restart it; also check REMAP_DESTINATION_IP_CLASS in mfsmaster.cfg"));
    }

    private static Problem obstacle(Setting setting) {
        String place = setting.file() + ":" + setting.line() + ": ";
        if (setting.key().isEmpty()) {
            return ProblemId.CHUNKSERVER_ADDRESS_MOVES.local(
                    place + "a chunkserver is mapped to a virtual IP",
                    WRONG_COPIES,
                    "map it to an address that stays with its host, and run `mfsmaster reload`, or `mfsha apply` after"
                            + " the adoption");
        }
        return ProblemId.CHUNKSERVER_ADDRESS_MOVES.local(
                place + setting.key() + " is a virtual IP",
                setting.key().equals(LISTEN_HOST)
                        ? WRONG_COPIES
                        : "that chunkserver cannot connect while another host is the leader",
                "change the value to * or to an address that stays with this host, " + RESTART);
    }

    private Optional<Problem> otherPrograms() {
        List<String> others = sockets.stream()
                .filter(socket -> !isChunkserver(socket))
                .map(Listeners.Bound::toString)
                .toList();
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemId.WRONG_ADDRESS.local(
                        "other programs are bound to a virtual IP",
                        "these sockets will be unreachable while another host is the leader:\n"
                                + others.stream().limit(MAX_LISTED).collect(Collectors.joining("\n"))
                                + (others.size() > MAX_LISTED ? "\nand " + (others.size() - MAX_LISTED) + " more" : ""),
                        "move these programs and their users to this host's own address before the adoption, or choose"
                                + " an unused address as the virtual IP"));
    }
}
