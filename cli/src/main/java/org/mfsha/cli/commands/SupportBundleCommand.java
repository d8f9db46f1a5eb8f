package org.mfsha.cli.commands;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.cli.doctor.DoctorReport;
import org.mfsha.cli.text.StatusText;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Problem;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "support-bundle",
        description = "Write this node's status, takeover history, doctor findings, configuration and log to one "
                + "text file for a bug report. Keys, passwords and the names of files in MooseFS are left "
                + "out; node names, IP addresses and mount points are not. It also works while the agent is "
                + "down. Read the file before you send it.")
final class SupportBundleCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int LOG_LINES = 5_000;

    /**
     * Selects what the agent writes to its standard error, and systemd's messages about the units. mfsmaster's messages
     * have another transport, and can contain file names if it runs without the interposer.
     */
    private static final List<String> JOURNAL = List.of(
            ("journalctl --no-pager -o short-iso -n " + LOG_LINES + " -u mfsha* _TRANSPORT=stdout _TRANSPORT=journal")
                    .split(" "));

    @Parameters(paramLabel = "FILE", description = "file to create; an existing file is never overwritten")
    private Path file;

    @Option(
            names = "--log",
            paramLabel = "FILE",
            description = "read the agent's log from this file instead of the systemd journal")
    private Optional<Path> log = Optional.empty();

    private final List<String> sections = new ArrayList<>();

    private interface Source {
        String read() throws CommandException, ConfigException, IOException, InterruptedException;
    }

    @Override
    public Integer call() throws CommandException {
        add("versions", SupportBundleCommand::versions);
        add(
                "status",
                () -> StatusText.render(
                        agent.request(Api.STATUS, Api.EMPTY, TIMEOUT).withoutFileNames()));
        add("history", this::history);
        add("doctor", this::doctor);
        add("mfsha.cfg", this::configuration);
        for (SettingsFile settings : SettingsFile.values()) {
            add(settings.defaultName(), () -> mooseFsSettings(settings));
        }
        add("log", this::log);
        try {
            String text = Redaction.apply(String.join("\n", sections)) + "\n";
            DurableFile.create(file, DurableFile.OWNER_ONLY, Content.of(text, StandardCharsets.UTF_8));
        } catch (FileAlreadyExistsException e) {
            throw new CommandException(ExitStatus.FAILED, file + " already exists and will not be overwritten");
        } catch (IOException e) {
            throw new CommandException(ExitStatus.FAILED, "could not write " + file + ": " + e);
        }
        out().println("Wrote " + file + ". Read it before you send it.");
        return ExitStatus.OK;
    }

    /** A failure becomes the content of its section, because a bundle is needed most when something is broken. */
    private void add(String title, Source source) throws CommandException {
        String text;
        try {
            text = source.read();
        } catch (CommandException | ConfigException | IOException | RuntimeException e) {
            text = "not available: " + e.getMessage();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitStatus.FAILED, "interrupted while collecting the " + title);
        }
        sections.add("===== " + title + "\n" + text.strip() + "\n");
    }

    private static String versions() {
        return Cli.versionText() + ", Linux " + System.getProperty("os.version") + " on "
                + System.getProperty("os.arch") + ", at " + Instant.now();
    }

    private String history() throws CommandException {
        return agent.request(Api.HISTORY, Api.EMPTY, TIMEOUT).stream()
                .map(takeover -> StatusText.render(takeover.withoutFileNames()))
                .collect(Collectors.joining());
    }

    /** Omits the details, which quote the exports. */
    private String doctor() {
        DoctorReport report = DoctorReport.of(DoctorCommand.checks(agent.configFile()));
        return Stream.concat(report.findings().stream(), report.silenced().stream())
                .map((Problem finding) ->
                        finding.severity() + " [" + finding.id().label() + "] " + finding.headline())
                .collect(Collectors.joining("\n"));
    }

    private String configuration() throws ConfigException {
        var settings = new ConfigReader().readExplicitSettings(agent.configFile());
        return settings.entrySet().stream()
                .map(setting -> setting.getKey() + " = " + setting.getValue())
                .collect(Collectors.joining("\n"));
    }

    private String mooseFsSettings(SettingsFile settings) throws ConfigException, IOException {
        MasterFiles files = new ConfigReader().readMasterFiles(agent.configFile());
        return settings.significantLines(settings.read(files.cfg()).orElse("")).stream()
                .map(line -> line.replaceFirst("\\s*#.*", ""))
                .map(settings::redacted)
                .map(line -> settings == SettingsFile.EXPORTS ? Redaction.export(line) : line)
                .collect(Collectors.joining("\n"));
    }

    private String log() throws IOException, InterruptedException {
        List<String> command = log.map(path -> List.of("tail", "-n", "" + LOG_LINES, "--", path.toString()))
                .orElse(JOURNAL);
        Path output = Files.createTempFile("mfsha-log", "");
        try {
            Process process = Processes.start(
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()));
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new IOException(command.getFirst() + " did not finish within " + TIMEOUT.toSeconds() + " s");
            }
            return new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
        } finally {
            Files.delete(output);
        }
    }
}
