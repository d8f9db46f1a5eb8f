package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Json;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Specifies the hosts, programs and contents of a lab to be created.
 *
 * @param name at most 24 lower-case letters, digits and underscores
 * @param home the directory in which the lab's own directory is created
 * @param counts number of hosts of each kind: at least one candidate; at most 60 chunkservers, 100 clients and 9 of
 *     each other kind
 * @param bare if true, no agents run: mfsmaster starts directly on the first candidate, which holds the virtual IP
 * @param masterProgram the mfsmaster executable; empty for that of the MooseFS installed on the host
 * @param agentProgram the launcher of the agent, by default {@code bin/mfsha} of this checkout
 * @param ports the ports on which mfsmaster listens
 * @param files number of generated files, see {@link Installation}; 0 for an empty file system
 */
public record LabSpec(
        String name,
        Path home,
        Map<HostKind, Integer> counts,
        boolean bare,
        Optional<Path> masterProgram,
        Path agentProgram,
        MasterPorts ports,
        long files) {
    private static final String FILE = "lab.json";
    private static final int LOAD_SECONDS_PER_MILLION_FILES = 30;

    /** Returns the default specification: two candidates, one witness, two chunkservers and two clients. */
    public static LabSpec named(String name) {
        Path mfsha = LabNames.root().resolve("bin").resolve("mfsha");
        return new LabSpec(
                        name, LabNames.defaultHome(), Map.of(), false, Optional.empty(), mfsha, MasterPorts.DEFAULT, 0)
                .withHosts(2, 1, 2, 2);
    }

    /** Returns a copy with these numbers of hosts. */
    public LabSpec withHosts(int candidates, int witnesses, int chunkservers, int clients) {
        return with(Map.of(
                HostKind.CANDIDATE, candidates,
                HostKind.WITNESS, witnesses,
                HostKind.CHUNKSERVER, chunkservers,
                HostKind.CLIENT, clients));
    }

    /** Returns a copy with this many stock metaloggers. */
    public LabSpec withMetaloggers(int count) {
        return with(Map.of(HostKind.METALOGGER, count));
    }

    private LabSpec with(Map<HostKind, Integer> overrides) {
        Map<HostKind, Integer> all = new EnumMap<>(HostKind.class);
        all.putAll(counts);
        all.putAll(overrides);
        return new LabSpec(name, home, all, bare, masterProgram, agentProgram, ports, files);
    }

    /** Returns a copy without agents. */
    public LabSpec asBare() {
        return new LabSpec(name, home, counts, true, masterProgram, agentProgram, ports, files);
    }

    /** Returns a copy with another home directory. */
    public LabSpec withHome(Path newHome) {
        Path absolute = newHome.toAbsolutePath().normalize();
        return new LabSpec(name, absolute, counts, bare, masterProgram, agentProgram, ports, files);
    }

    /** Returns a copy with another mfsmaster executable. */
    public LabSpec withMasterProgram(Path program) {
        return new LabSpec(name, home, counts, bare, Optional.of(program), agentProgram, ports, files);
    }

    /** Returns a copy with another launcher for the agent. */
    public LabSpec withAgentProgram(Path program) {
        return new LabSpec(name, home, counts, bare, masterProgram, program, ports, files);
    }

    /** Returns a copy with other mfsmaster ports. All daemons and mounts are configured to use them. */
    public LabSpec withPorts(MasterPorts newPorts) {
        return new LabSpec(name, home, counts, bare, masterProgram, agentProgram, newPorts, files);
    }

    /**
     * Returns a copy with this many generated files, whose chunks the chunkservers register; see {@link Installation}.
     */
    public LabSpec withFiles(long count) {
        return new LabSpec(name, home, counts, bare, masterProgram, agentProgram, ports, count);
    }

    /** Returns the generated contents of the file system. */
    public Installation installation() {
        return new Installation(files, counts.getOrDefault(kindWithChunks(), 0));
    }

    /** Without dedicated chunkservers, the first installed chunkserver of each candidate has the generated chunks. */
    HostKind kindWithChunks() {
        return counts.getOrDefault(HostKind.CHUNKSERVER, 0) > 0 ? HostKind.CHUNKSERVER : HostKind.CANDIDATE;
    }

    /** Extends a timeout by a generous allowance for loading the generated files or registering their chunks. */
    public Duration scaled(Duration timeout) {
        return timeout.plusSeconds(files * LOAD_SECONDS_PER_MILLION_FILES / 1_000_000);
    }

    Path masterProgram(Host host) {
        return masterProgram.orElseGet(() -> host.moosefs().program("mfsmaster"));
    }

    /** Returns the directory that contains the lab's files. */
    public Path directory() {
        return home.resolve(name);
    }

    /** Returns all hosts, in start order. */
    public List<Host> hosts() {
        List<Host> hosts = new ArrayList<>();
        for (HostKind kind : HostKind.values()) {
            for (int number = 1; number <= counts.getOrDefault(kind, 0); number++) {
                String host = kind.hostName(number);
                hosts.add(new Host(
                        name, kind, host, kind.hostAddress(number), directory().resolve(host)));
            }
        }
        return hosts;
    }

    void validate() throws LabException {
        LabNames.validate(name);
        for (HostKind kind : HostKind.values()) {
            int minimum = kind == HostKind.CANDIDATE ? 1 : 0;
            int count = counts.getOrDefault(kind, 0);
            if (count < minimum || count > kind.maxHosts()) {
                throw new LabException(
                        "a lab must have " + minimum + " to " + kind.maxHosts() + " hosts of kind " + kind);
            }
        }
        if (files != 0 && (files < 2 || installation().chunkservers() < Installation.COPIES)) {
            throw new LabException("a generated installation needs at least 2 files and " + Installation.COPIES
                    + " chunkservers; got " + files + " and " + installation().chunkservers());
        }
    }

    void save() throws IOException {
        Map<String, Object> fields = new LinkedHashMap<>();
        counts.forEach((kind, count) -> fields.put(kind.name(), count));
        fields.put("bare", bare);
        fields.put("files", files);
        fields.put("masterProgram", masterProgram.map(Path::toString).orElse(""));
        fields.put("agentProgram", agentProgram.toString());
        Files.writeString(directory().resolve(FILE), Json.toLine(fields) + "\n");
    }

    static LabSpec load(Path home, String name) throws IOException {
        Path directory = home.resolve(LabNames.validate(name));
        try {
            JsonFields fields = JsonFields.of(Json.parseObject(Files.readString(directory.resolve(FILE))));
            Map<HostKind, Integer> counts = new EnumMap<>(HostKind.class);
            for (HostKind kind : HostKind.values()) {
                counts.put(kind, (int) fields.number(kind.name()));
            }
            Path first = directory.resolve(HostKind.CANDIDATE.hostName(1));
            return new LabSpec(
                    name,
                    home,
                    counts,
                    fields.flag("bare"),
                    fields.text("masterProgram").map(Path::of),
                    Path.of(fields.text("agentProgram").orElseThrow()),
                    MasterPorts.of(MasterConfigFile.read(first.resolve("etc").resolve("mfsmaster.cfg"))),
                    fields.number("files"));
        } catch (NoSuchFileException noLab) {
            throw new LabException(
                    "lab \"" + name + "\" does not exist in " + home + "; create it with `bin/lab up`", noLab);
        }
    }

    /**
     * Returns whether users other than root can reach the lab's directory. They cannot if it is under {@code /root}.
     */
    public boolean isWorldAccessible() throws IOException {
        for (Path path = home; path != null; path = path.getParent()) {
            if (!Files.getPosixFilePermissions(path, LinkOption.NOFOLLOW_LINKS)
                    .contains(PosixFilePermission.OTHERS_EXECUTE)) {
                return false;
            }
        }
        return true;
    }
}
