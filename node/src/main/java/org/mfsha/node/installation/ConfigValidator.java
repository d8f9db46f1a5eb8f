package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.Ownership;

/**
 * Validates a configuration with this host's own mfsmaster.
 *
 * <p>mfsmaster is started with a named pipe as its metadata. It parses its files, and is killed when it opens that
 * pipe, before it opens a port (init.h, 3.0.117 to 4.59.2). Missing metadata would put dangerous advice into the system
 * log. It does not report unknown keys of mfsmaster.cfg, nor values that it reads only after the metadata. Thread-safe.
 */
public final class ConfigValidator {
    private static final long TIMEOUT_SECONDS = 20;
    private static final long POLL_MILLIS = 10;

    /**
     * Matches warnings from exports.c, topology.c, csipmap.c, multilan.c, cfg.c, main.c and chunks.c. In most cases,
     * mfsmaster ignores the invalid line and continues.
     */
    private static final Pattern WARNING = Pattern.compile(
            "^mfs(exports|topology|\\w*ipmap)[:/]|^bad definition|^config: |^no exports|DANGEROUS|parse error"
                    + "|^error parsing|^wrong value for|^found garbage bits");

    /** Matches the invalid text that some warnings quote. It is removed because it may contain a password. */
    private static final Pattern QUOTED_TEXT = Pattern.compile(
            "(?<=unknown option|definition|command)( '.*'| \\(.*\\))" + "|(?<=^bad definition in config file) '.*");

    private static final Pattern LINE = Pattern.compile("(?: defined)? ?(?:in |of |\\()line:? ([0-9]+)\\)?");
    private static final Pattern SOURCE = Pattern.compile("^mfs(exports|topology): | in file /\\S+");

    private final Path program;
    private final ConfigStore store;
    private final Path directory;

    /** @param directory a temporary directory that is created for each validation and deleted afterwards */
    public ConfigValidator(Path program, ConfigStore store, Path directory) {
        this.program = program;
        this.store = store;
        this.directory = directory;
    }

    /**
     * Returns the {@link #warnings} that mfsmaster prints for the operator's MooseFS configuration files on this host.
     * Needs root, but no agent and no DATA_PATH.
     */
    public static List<String> warningsOfHost(MasterConfig master) throws IOException, InterruptedException {
        Path temporary = Files.createTempDirectory("mfsha-validation");
        try {
            // mfsmaster's user must reach the directory inside, which has permissions of its own.
            Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwx--x--x"));
            var store = new ConfigStore(master.cfg(), temporary.resolve("unused"));
            SharedConfig config = store.readOperatorFiles();
            return new ConfigValidator(master.program(), store, temporary.resolve("validation"))
                    .warnings(config, AccountLookup.all(config, AccountLookup.TIMEOUT));
        } finally {
            FileTrees.delete(temporary);
        }
    }

    /**
     * Returns the warnings that mfsmaster prints for a configuration, with secrets removed. Each starts with the
     * {@linkplain SettingsFile#defaultName name of its file} and, if mfsmaster states it, the number of the line. The
     * list is empty if the configuration is valid.
     *
     * @param accounts the IDs for the exports; a line with any other account gets a warning
     * @throws IOException if mfsmaster could not run the validation
     */
    public synchronized List<String> warnings(SharedConfig config, ExportAccounts accounts)
            throws IOException, InterruptedException {
        FileTrees.delete(directory);
        try {
            Ownership ownership = store.ownership();
            ownership.restrictAccess(Files.createDirectory(directory));
            Path data = Files.createDirectory(directory.resolve("data"));
            ownership.apply(data);
            MasterConfigFile settings = store.export(config, accounts, directory)
                    .with(Map.of(
                            MasterConfigFile.DATA_PATH,
                            data.toString(),
                            "LOCK_MEMORY",
                            "0",
                            "NICE_LEVEL",
                            "0",
                            "SYSLOG_IDENT",
                            "mfsha-validation"));
            Path cfg = directory.resolve("mfsmaster.cfg");
            ConfigStore.writeForMaster(cfg, settings.text(), ownership);
            Path pipe = data.resolve("metadata.mfs");
            FileDescriptor.createPipe(pipe);
            ownership.apply(pipe);
            return Stream.concat(accounts.warnings(config).stream(), run(cfg, pipe).stream())
                    .toList();
        } finally {
            FileTrees.delete(directory);
        }
    }

    private List<String> run(Path cfg, Path pipe) throws IOException, InterruptedException {
        Path log = directory.resolve("output");
        Process process = Processes.start(MasterProgram.offlineProcessBuilder(
                        killedWithThisProcess(program.toString(), "-f", "-c", cfg.toString(), "start"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile()));
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        boolean complete = false;
        try {
            while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS) && System.nanoTime() - deadline < 0) {
                complete = complete || killIfWaiting(process, pipe);
            }
            if (process.isAlive()) {
                throw new IOException(program + " did not finish the validation within " + TIMEOUT_SECONDS + " s");
            }
        } finally {
            process.destroyForcibly();
        }
        return warningsIn(MasterOutput.lastLines(log), complete);
    }

    /**
     * Wraps a command so that it and its children are killed when its standard input closes, which happens however this
     * process exits. mfsmaster would otherwise wait for its metadata forever. A parent-death signal would not survive
     * its change of user (prctl(2)).
     */
    static List<String> killedWithThisProcess(String... command) {
        String script = "exec 3<&0; { read -r line <&3; kill -KILL 0; } & exec \"$@\" 3<&-";
        return Stream.concat(Stream.of("setsid", "sh", "-c", script, "sh"), Stream.of(command))
                .toList();
    }

    /** Returns whether mfsmaster has opened the pipe; it is then killed. */
    private static boolean killIfWaiting(Process process, Path pipe) throws IOException {
        try (var _ = FileDescriptor.openForWriting(pipe)) {
            process.children().forEach(ProcessHandle::destroyForcibly); // First, or they would log an error.
            process.destroyForcibly();
            return true;
        } catch (LinuxException e) {
            if (e.errno() != Errno.ENXIO) {
                throw e;
            }
            return false;
        }
    }

    private static List<String> warningsIn(List<String> output, boolean complete) throws IOException {
        List<String> messages = output.stream().map(MasterOutput::message).toList();
        List<String> warnings = messages.stream()
                .filter(message -> WARNING.matcher(message).find() && !message.contains("is deprecated"))
                .map(message -> locate(QUOTED_TEXT.matcher(message).replaceAll("")))
                .distinct()
                .toList();
        if (warnings.isEmpty() && !complete) {
            var failure = new MasterOutput();
            output.forEach(failure::accept);
            throw new IOException("mfsmaster exited before it had read the configuration: " + failure.cause(true));
        }
        return warnings;
    }

    /**
     * Prefixes a warning of mfsmaster with the name of the configuration file and the line number. mfsmaster itself
     * names only one of its modules, or the temporary copy of the file.
     */
    private static String locate(String warning) {
        SettingsFile file = SettingsFile.MASTER;
        if (warning.matches("(mfs|no )exports.*")) {
            file = SettingsFile.EXPORTS;
        } else if (warning.startsWith("mfstopology")) {
            file = SettingsFile.TOPOLOGY;
        } else if (warning.contains("ipmap")) {
            file = SettingsFile.IP_MAP;
        }
        Matcher line = LINE.matcher(warning);
        String location = file.defaultName() + (line.find() ? ", line " + line.group(1) : "");
        return location + ": " + SOURCE.matcher(line.replaceFirst("")).replaceAll("");
    }
}
