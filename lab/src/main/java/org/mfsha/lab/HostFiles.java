package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.lab.system.Commands;

/**
 * Writes the directories and configuration files of a lab's hosts.
 *
 * <p>Apart from paths and {@code MASTER_HOST} (the virtual IP), these settings differ from MooseFS's defaults, which
 * are shown in parentheses:
 *
 * <ul>
 *   <li>mfschunkserver {@code MASTER_RECONNECTION_DELAY = 1} (5): the minimum, which mfsha also recommends to operators
 *   <li>mfschunkserver {@code HDD_LEAVE_SPACE_DEFAULT = 16MiB} (256 MiB): allows tests to run on nearly full disks
 *   <li>mfsmetalogger {@code MASTER_RECONNECTION_DELAY = 1} (5)
 *   <li>all daemons {@code WORKING_USER = root} (mfs), only if the user mfs cannot access the lab's directory
 *   <li>mfsmaster {@code CHUNKS_WRITE_REP_LIMIT = 0} and mfschunkserver {@code HDD_TEST_SPEED = 0}, only with generated
 *       files, because most of their chunks do not exist on disk. See {@link Installation#replicates} for the exception
 * </ul>
 *
 * Otherwise mfsmaster and mfsmount run with their defaults. The agent adds its own settings to those of mfsmaster.
 */
final class HostFiles {
    static final String KEY = "mfsha.key";
    static final String MOUNT_PASSWORD = "mfsmount.password";
    static final String MOUNT_HOST = "mfsmount.host";
    static final String INSTALLED_CHUNKSERVER = "chunkserver";
    static final String EMPTY_METADATA = "MFSM NEW";

    private final LabSpec spec;
    private final List<String> daemonUser;

    HostFiles(LabSpec spec) throws IOException {
        this.spec = spec;
        this.daemonUser = spec.isWorldAccessible() ? List.of() : List.of("WORKING_USER = root", "WORKING_GROUP = root");
    }

    void write(Host host) throws IOException, InterruptedException {
        Files.createDirectories(host.directory().resolve("etc"));
        Files.createDirectories(host.logDirectory());
        Files.createDirectories(host.controlSocket().getParent());
        Files.createDirectories(host.var("mfs"));
        install(MooseFs.selected(), host);
        switch (host.kind()) {
            case CANDIDATE -> {
                Files.createDirectories(host.mountPoint());
                writeMasterFiles(host);
                writeAgentFiles(host);
            }
            case WITNESS -> writeAgentFiles(host);
            case CHUNKSERVER ->
                writeChunkserverFiles(new ChunkserverInstance(host, 1), host.var("mfs"), host.var("hdd"), 1);
            case METALOGGER -> writeMetaloggerFiles(host);
            case CLIENT -> Files.createDirectories(host.mountPoint());
        }
        chown(host.var(""));
    }

    /**
     * Installs the generated files, if the lab has any: metadata on the first candidate, chunks on the chunkservers.
     */
    void populate(Lab lab) throws IOException, InterruptedException {
        if (spec.files() == 0) {
            return;
        }
        Path metadata = lab.hosts().getFirst().var("mfs").resolve("metadata.mfs");
        Files.copy(lab.generatedMetadata(), metadata, StandardCopyOption.REPLACE_EXISTING);
        for (Host host : spec.hosts()) {
            if (host.kind() == HostKind.CANDIDATE) {
                if (!spec.installation().replicates()) {
                    // A single value applies to all classes in every version (chunks.c, chunk_parse_rep_list). The
                    // fifth class of MooseFS 4 has the copies for which a write waits, as it does after a host loss.
                    String limits = spec.kindWithChunks() == HostKind.CANDIDATE ? "0,0,0,0,4" : "0";
                    Files.writeString(
                            host.etc("mfsmaster.cfg"),
                            "CHUNKS_WRITE_REP_LIMIT = " + limits + "\n",
                            StandardOpenOption.APPEND);
                }
                chown(host.var("mfs"));
            } else if (host.kind() == HostKind.CHUNKSERVER) {
                writeSamples(host);
                chown(host.var("hdd"));
            }
        }
    }

    private void writeSamples(Host host) throws IOException {
        Files.writeString(host.etc("mfschunkserver.cfg"), "HDD_TEST_SPEED = 0\n", StandardOpenOption.APPEND);
        ChunkserverDisk.of(spec, host).writeSamples();
    }

    /**
     * Replaces the unrestricted exports with one export per client, candidate and witness, and writes the password to
     * these hosts.
     */
    void restrictExports(String password) throws IOException {
        String options = " / rw,alldirs,admin,maproot=0:0,password=" + password;
        List<String> exports = new ArrayList<>(List.of(LabNetwork.EMULATED_NETWORK + " / rw,maproot=0:0"));
        for (Host host : spec.hosts()) {
            if (Set.of(HostKind.CLIENT, HostKind.CANDIDATE, HostKind.WITNESS).contains(host.kind())) {
                exports.add(host.address() + options);
                exports.add(host.address() + " . rw,password=" + password); // the trash
                Files.writeString(host.etc(MOUNT_PASSWORD), password);
            }
            if (host.name().equals(HostKind.CANDIDATE.hostName(1))
                    && HostProfile.of(host) == HostProfile.SINGLE_ADDRESS) {
                // Its mounts connect from its former address until the first takeover.
                exports.add(LabNetwork.VIRTUAL_IP + options);
            }
        }
        for (Host host : spec.hosts()) {
            if (host.kind() == HostKind.CANDIDATE) {
                Files.write(host.etc("mfsexports.cfg"), exports);
            }
        }
    }

    static void setMasterHost(Host host, String address) throws IOException {
        if (host.kind() == HostKind.CLIENT) {
            Files.writeString(host.etc(MOUNT_HOST), address);
        } else {
            Path cfg = host.etc("mfschunkserver.cfg");
            Files.writeString(cfg, Files.readString(cfg).replaceFirst("MASTER_HOST = .*", "MASTER_HOST = " + address));
        }
    }

    private void chown(Path directory) throws IOException, InterruptedException {
        if (daemonUser.isEmpty()) {
            Commands.run("chown", "-R", "mfs:mfs", directory.toString());
        }
    }

    /** Switches a host to another MooseFS version. As in a package upgrade, running processes are not affected. */
    static void install(MooseFs version, Host host) throws IOException {
        Path link = host.moosefs().root();
        Path newLink = link.resolveSibling("moosefs.new");
        Files.createSymbolicLink(newLink, version.root());
        Files.move(newLink, link, StandardCopyOption.ATOMIC_MOVE);
    }

    private void writeMasterFiles(Host host) throws IOException {
        writeConfig(
                host.etc("mfsmaster.cfg"),
                "DATA_PATH = " + host.var("mfs"),
                "EXPORTS_FILENAME = " + host.etc("mfsexports.cfg"),
                "TOPOLOGY_FILENAME = " + host.etc("mfstopology.cfg"),
                "MATOML_LISTEN_PORT = " + spec.ports().metaloggers(),
                "MATOCS_LISTEN_PORT = " + spec.ports().chunkservers(),
                "MATOCL_LISTEN_PORT = " + spec.ports().clients());
        Files.write(host.etc("mfsexports.cfg"), List.of("* / rw,alldirs,maproot=0:0", "* . rw"));
        Files.createFile(host.etc("mfstopology.cfg"));
        if (spec.bare() && host.name().equals(HostKind.CANDIDATE.hostName(1))) {
            Files.writeString(host.var("mfs").resolve("metadata.mfs"), EMPTY_METADATA);
        }
    }

    private void writeAgentFiles(Host host) throws IOException {
        if (spec.bare()) {
            return;
        }
        Path key = host.etc(KEY);
        Files.copy(spec.directory().resolve(KEY), key);
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
        List<String> lines = new ArrayList<>(List.of(
                "NODE_NAME = " + host.name(),
                "CANDIDATES = " + members(HostKind.CANDIDATE),
                "AGENT_PORT = 9430",
                "VIRTUAL_IP = " + LabNetwork.VIRTUAL_IP + LabNetwork.PREFIX_LENGTH,
                "INTERFACE = " + LabNetwork.INTERFACE,
                "KEY_FILE = " + key,
                "DATA_PATH = " + host.var("mfsha"),
                "CONTROL_SOCKET = " + host.controlSocket()));
        String witnesses = members(HostKind.WITNESS);
        if (!witnesses.isEmpty()) {
            lines.add("WITNESSES = " + witnesses);
        }
        if (host.kind() == HostKind.CANDIDATE) {
            lines.add("MASTER_PROGRAM = " + spec.masterProgram(host));
            lines.add("MASTER_CFG = " + host.etc("mfsmaster.cfg"));
            lines.add("MASTER_DATA_PATH = " + host.var("mfs"));
            String metaloggers = spec.hosts().stream()
                    .filter(other -> other.kind() == HostKind.METALOGGER)
                    .map(Host::address)
                    .collect(Collectors.joining(", "));
            if (!metaloggers.isEmpty()) {
                lines.add("METALOGGERS = " + metaloggers);
            }
            lines.add("HOOKS_PATH = " + Files.createDirectories(host.etc("mfsha.d")));
        }
        Files.write(host.etc("mfsha.cfg"), lines);
        Files.createDirectories(host.var("mfsha"));
        if (host.name().equals(HostKind.CANDIDATE.hostName(1))) {
            Files.createFile(host.var("mfsha").resolve("import-permit")); // as after mfsha init
        }
    }

    /** Adds the files of a chunkserver to a host of another kind. */
    void addChunkserver(Host host, int reconnectionDelay) throws IOException, InterruptedException {
        Path data = Files.createDirectories(host.var("chunkserver"));
        writeChunkserverFiles(new ChunkserverInstance(host, 1), data, host.var("hdd"), reconnectionDelay);
        chown(data);
        chown(host.var("hdd"));
    }

    /** See {@link Lab#installChunkserver}. */
    void installChunkserver(Host host) throws IOException, InterruptedException {
        var instance =
                new ChunkserverInstance(host, ChunkserverInstance.on(host).size() + 1);
        Path data = host.directory().resolve(instance.name(INSTALLED_CHUNKSERVER));
        writeChunkserverFiles(instance, data, data.resolve("hdd"), 1);
        if (spec.files() > 0 && host.kind() == spec.kindWithChunks() && instance.number() == 1) {
            writeSamples(host);
        }
        chown(data);
    }

    private void writeChunkserverFiles(ChunkserverInstance instance, Path data, Path disk, int reconnectionDelay)
            throws IOException {
        Files.createDirectories(disk);
        Files.writeString(instance.diskList(), disk + "\n");
        writeConfig(
                instance.configuration(),
                "DATA_PATH = " + data,
                "HDD_CONF_FILENAME = " + instance.diskList(),
                "CSSERV_LISTEN_PORT = " + instance.port(),
                "HDD_LEAVE_SPACE_DEFAULT = 16MiB",
                "MASTER_HOST = " + LabNetwork.VIRTUAL_IP,
                "MASTER_PORT = " + spec.ports().chunkservers(),
                "MASTER_RECONNECTION_DELAY = " + reconnectionDelay);
    }

    private void writeMetaloggerFiles(Host host) throws IOException {
        writeConfig(
                host.etc("mfsmetalogger.cfg"),
                "DATA_PATH = " + host.var("mfs"),
                "MASTER_HOST = " + LabNetwork.VIRTUAL_IP,
                "MASTER_PORT = " + spec.ports().metaloggers(),
                "MASTER_RECONNECTION_DELAY = 1");
    }

    private void writeConfig(Path file, String... settings) throws IOException {
        List<String> lines = new ArrayList<>(List.of(settings));
        lines.addAll(daemonUser);
        Files.write(file, lines);
    }

    private String members(HostKind kind) {
        return spec.hosts().stream()
                .filter(host -> host.kind() == kind)
                .map(host -> host.name() + "@" + host.address())
                .collect(Collectors.joining(", "));
    }
}
