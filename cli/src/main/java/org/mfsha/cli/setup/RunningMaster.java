package org.mfsha.cli.setup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.BoundedInput;
import org.mfsha.node.checks.LocalProcess;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.MasterProcess;

/**
 * The paths of an mfsmaster that runs on this host without mfsha. They are taken from its process, because MooseFS can
 * be built for any prefix.
 *
 * @param cfg its mfsmaster.cfg
 * @param dataPath its working directory, in which it holds its lock
 * @param builtInDirectory where the program looks for a configuration file that it has not been given
 * @param isTrusted whether root owns its program, and it runs as root or as {@code mfs}. Any local user can start a
 *     process of this name, and the agent would run that program as root
 */
record RunningMaster(Path program, Path cfg, Path dataPath, Path builtInDirectory, boolean isTrusted) {
    private static final String MASTER_PROGRAM = "MASTER_PROGRAM";
    private static final String MASTER_CFG = "MASTER_CFG";
    private static final String MASTER_DATA_PATH = "MASTER_DATA_PATH";
    private static final String USUAL_USER = "mfs";
    private static final Path USUAL_PROGRAM = Path.of("/usr/sbin/mfsmaster");
    static final Path USUAL_CFG = NewNode.masterCfg(Map.of());
    static final Path USUAL_DATA_PATH = Path.of("/var/lib/mfs");
    private static final int MAX_PROGRAM_BYTES = 32 * BoundedInput.MIB;

    /** The program has its default path as one string constant (main.c, main; 3.0.117 and 4.59.2). */
    private static final Pattern BUILT_IN_DIRECTORY = Pattern.compile("\0(/[ -~]{0,4096}/mfs)/mfsmaster\\.cfg\0");

    /** Returns all such masters. mfsha's own run in {@code DATA_PATH/replicas}. */
    static List<RunningMaster> all() throws IOException {
        List<RunningMaster> masters = new ArrayList<>();
        for (LocalProcess process : LocalProcess.named(Path.of("/proc"), "mfsmaster")) {
            try {
                Path dataPath = Files.readSymbolicLink(process.directory().resolve("cwd"));
                boolean holdsLock = MasterProcess.find(dataPath)
                        .filter(master -> master.pid() == process.pid())
                        .isPresent();
                if (holdsLock && !dataPath.resolveSibling("").endsWith("replicas")) {
                    masters.add(of(process, dataPath));
                }
            } catch (NoSuchFileException _) {
                // The process has exited.
            } catch (IOException | InvalidPathException e) {
                // Any other user can name a process mfsmaster, and make its files unreadable.
                if (hasTrustedUser(process)) {
                    throw e;
                }
            }
        }
        return masters;
    }

    private static RunningMaster of(LocalProcess process, Path dataPath) throws IOException {
        Path executable = process.directory().resolve("exe");
        String content;
        try (InputStream code = Files.newInputStream(executable)) {
            content = new String(code.readNBytes(MAX_PROGRAM_BYTES), StandardCharsets.ISO_8859_1);
        }
        Matcher builtIn = BUILT_IN_DIRECTORY.matcher(content);
        Path directory = builtIn.find() ? Path.of(builtIn.group(1)) : USUAL_CFG.resolveSibling("");
        // After an upgrade of the package, the kernel marks the name of the replaced file.
        String program =
                Files.readSymbolicLink(executable).toString().replaceFirst("(\\.dpkg-\\w+)? \\(deleted\\)$", "");
        Path cfg = process.option("-[vfuniax]*c").map(Path::of).orElse(builtInPath(directory, "mfsmaster.cfg"));
        boolean isTrusted = hasTrustedUser(process)
                && Files.getAttribute(executable, "unix:uid").equals(0);
        return new RunningMaster(Path.of(program), cfg, dataPath, directory, isTrusted);
    }

    private static boolean hasTrustedUser(LocalProcess process) throws IOException {
        String user = MasterUser.of(MasterConfigFile.parse("WORKING_USER = " + process.uid() + "\n"))
                .user();
        return process.uid() == 0 || user.equals(USUAL_USER);
    }

    /** mfsmaster also tries the parent directory, which earlier versions have used. */
    private static Path builtInPath(Path directory, String name) {
        Path older = directory.resolveSibling(name);
        return Files.notExists(directory.resolve(name)) && Files.exists(older) ? older : directory.resolve(name);
    }

    /**
     * Returns the master that a new cluster is to adopt, if there is one. A further file system on this host adopts
     * only a master that the operator names.
     *
     * @param file the new configuration file
     * @param given the operator's settings
     * @throws SetupException if the master or its configuration file is ambiguous, or if it is not trusted
     */
    static Optional<RunningMaster> choose(List<RunningMaster> masters, Path file, Map<String, String> given)
            throws SetupException {
        boolean isNamed = given.containsKey(MASTER_CFG) || given.containsKey(MASTER_DATA_PATH);
        if (!isNamed && !file.toAbsolutePath().normalize().equals(ConfigReader.DEFAULT_FILE)) {
            return Optional.empty();
        }
        List<RunningMaster> matching =
                trusted(masters.stream().filter(master -> master.matches(given)).toList(), given);
        Optional<RunningMaster> usual =
                matching.stream().filter(master -> master.cfg.equals(USUAL_CFG)).findFirst();
        if (usual.isPresent() || matching.isEmpty()) {
            return usual;
        }
        if (matching.size() > 1) {
            throw new SetupException("several masters run on this host, in "
                    + matching.stream().map(RunningMaster::dataPath).toList()
                    + ": choose one with --set MASTER_DATA_PATH=DIRECTORY");
        }
        RunningMaster master = matching.getFirst();
        if (master.cfg.isAbsolute()) {
            return Optional.of(master);
        }
        if (!given.containsKey(MASTER_CFG)) {
            throw new SetupException("the mfsmaster in " + master.dataPath + " was started with the relative path "
                    + master.cfg + ": name that file with --set MASTER_CFG=FILE");
        }
        return Optional.of(new RunningMaster(
                master.program, NewNode.masterCfg(given), master.dataPath, master.builtInDirectory, master.isTrusted));
    }

    /** Returns the masters whose paths may be used. Those of another one count only if the operator names them all. */
    private static List<RunningMaster> trusted(List<RunningMaster> masters, Map<String, String> given)
            throws SetupException {
        boolean namesAll = given.keySet().containsAll(List.of(MASTER_PROGRAM, MASTER_CFG, MASTER_DATA_PATH));
        List<RunningMaster> trusted =
                masters.stream().filter(master -> master.isTrusted || namesAll).toList();
        // The defaults already describe a master with the usual file.
        if (trusted.isEmpty() && !masters.isEmpty() && masters.stream().noneMatch(each -> each.cfg.equals(USUAL_CFG))) {
            throw new SetupException("an mfsmaster runs on this host, but not as root or mfs, or root does not own its"
                    + " program: stop it, or name its paths with --set MASTER_PROGRAM=FILE --set MASTER_CFG=FILE"
                    + " --set MASTER_DATA_PATH=DIRECTORY");
        }
        return trusted;
    }

    private boolean matches(Map<String, String> given) {
        return (!given.containsKey(MASTER_CFG) || NewNode.masterCfg(given).endsWith(cfg.normalize()))
                && (!given.containsKey(MASTER_DATA_PATH) || isSame(Path.of(given.get(MASTER_DATA_PATH)), dataPath));
    }

    /** Returns the settings together with those paths of this master that are not mfsha's defaults. */
    Map<String, String> addPathsTo(Map<String, String> given) {
        Map<String, String> settings = new LinkedHashMap<>(given);
        if (!isSame(program, USUAL_PROGRAM)) {
            settings.putIfAbsent(MASTER_PROGRAM, program.toString());
        }
        if (!isSame(cfg, USUAL_CFG)) {
            settings.putIfAbsent(MASTER_CFG, cfg.toString());
        }
        if (!isSame(dataPath, USUAL_DATA_PATH)) {
            settings.putIfAbsent(MASTER_DATA_PATH, dataPath.toString());
        }
        return settings;
    }

    /** Fails if mfsha would take another file than this master does, such as the exports of a package in /etc/mfs. */
    void requireKnownSettingsFiles() throws SetupException, IOException {
        if (Files.notExists(cfg)) {
            return; // The validation of the configuration reports that.
        }
        MasterConfigFile content = MasterConfigFile.read(cfg);
        for (SettingsFile file : SettingsFile.values()) {
            if (file != SettingsFile.MASTER && content.value(file.key()).isEmpty()) {
                Path used = builtInPath(builtInDirectory, file.defaultName());
                Path assumed = file.path(cfg, content);
                if ((Files.exists(used) || Files.exists(assumed)) && !isSame(used, assumed)) {
                    throw new SetupException("mfsmaster reads " + used + ", but mfsha would read " + assumed
                            + ": add the line `" + file.key() + " = " + used + "` to " + cfg);
                }
            }
        }
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException _) {
            return false; // One of them does not exist.
        }
    }
}
