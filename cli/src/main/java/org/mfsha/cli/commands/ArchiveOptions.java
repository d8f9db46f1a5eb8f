package org.mfsha.cli.commands;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.util.Optional;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.config.Node;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.storage.DataFormat;
import picocli.CommandLine.Option;

/**
 * Provides the options that select an archive, and opens that archive. Reads the files directly, so it works without a
 * running agent.
 */
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class ArchiveOptions {
    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            defaultValue = "/etc/mfs/mfsha.cfg",
            description = "configuration file (default: ${DEFAULT-VALUE})")
    private Path configFile;

    @Option(
            names = "--from",
            paramLabel = "DIR",
            description = "read from a copy of an archive or of an entire DATA_PATH (default: this node's DATA_PATH)")
    private Optional<Path> from = Optional.empty();

    /** Selects the archive of the node with the given configuration. */
    static ArchiveOptions ofNode(Path configFile) {
        var options = new ArchiveOptions();
        options.configFile = configFile;
        return options;
    }

    /** An action that reads the archive through its catalogue. */
    interface CatalogueAction<T> {
        T apply(Catalogue catalogue) throws IOException, InterruptedException;
    }

    /**
     * Returns the mfsmaster paths to use for a restore. With {@code --from} and no configuration file, returns the
     * defaults.
     */
    MasterFiles masterFiles() throws CommandException {
        try {
            return from.isPresent() && Files.notExists(configFile)
                    ? new ConfigReader().defaultMasterFiles()
                    : new ConfigReader().readMasterFiles(configFile);
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
    }

    /** Returns this node's DATA_PATH, and fails on a witness. */
    Path nodeDataPath() throws CommandException {
        Optional<Node> self;
        try {
            self = new ConfigReader().readSelf(configFile);
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
        if (self.isPresent() && !self.get().kind().hasReplica()) {
            throw new CommandException(
                    ExitStatus.FAILED,
                    self.get().name() + " is a witness, which stores no metadata; run this command on a candidate");
        }
        return masterFiles().dataPath();
    }

    /**
     * Opens the catalogue and runs the action. The agent does not delete archived files while the action is running.
     */
    <T> T withCatalogue(CatalogueAction<T> action) throws CommandException {
        try {
            if (from.isPresent()) {
                return action.apply(Catalogue.ofCopy(from.get()));
            }
            Path data = nodeDataPath();
            if (!Files.isDirectory(data)) {
                throw new IOException("directory " + data + " does not exist; check DATA_PATH, or use --from");
            }
            DataFormat.requireReadableNode(data);
            try (Closeable _ = new Archive(data.resolve("archive")).lockShared()) {
                return action.apply(Catalogue.ofNode(data));
            }
        } catch (IOException | DateTimeException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }
}
