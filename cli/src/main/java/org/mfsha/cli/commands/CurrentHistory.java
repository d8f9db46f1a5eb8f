package org.mfsha.cli.commands;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.Status;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.workers.Failures;

/**
 * Gives a command this node's history of the metadata up to the present: the archive, and the changelog that is still
 * being written. It asks the serving mfsmaster for its version, and waits until this node's files have reached it.
 */
final class CurrentHistory {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int ATTEMPTS = 3;

    private final Leader leader;
    private final Path dataPath;
    private final Duration timeout;

    /**
     * The files at one moment. The timeline's {@link Timeline#restorableEnd} is the newest version.
     *
     * @param whyNotCurrent empty if the timeline has every change that mfsmaster had made when it was asked
     */
    record View(Catalogue catalogue, Timeline timeline, Optional<String> whyNotCurrent) {
        Position position() {
            return new Position(timeline.branch().epoch(), timeline.restorableEnd());
        }

        private View notCurrent(String reason) {
            return new View(catalogue, timeline, Optional.of(reason));
        }

        /** Identifies the files that are in use. Each changes when mfsmaster saves, or the replica is replaced. */
        private List<String> filesInUse() {
            return catalogue.segments().stream()
                    .filter(segment -> !segment.isArchived())
                    .map(segment -> segment.file() + " " + segment.first())
                    .toList();
        }
    }

    /** Reads the history. It is called again if it fails because a file was renamed or replaced meanwhile. */
    interface Reader<T> {
        T read(View view) throws IOException, InterruptedException;
    }

    /** The source of the position that the files must reach. */
    interface Leader {
        /**
         * Returns the end of the serving mfsmaster's changelog.
         *
         * @throws IOException if it is unknown now, but may soon be known
         * @throws CommandException if waiting would not help
         */
        Position position() throws IOException, CommandException;
    }

    CurrentHistory(Leader leader, Path dataPath, Duration timeout) {
        this.leader = leader;
        this.dataPath = dataPath;
        this.timeout = timeout;
    }

    /**
     * Runs a reader, while the agent deletes nothing from the archive.
     *
     * @throws CommandException if this node has no metadata or a newer format, or if the reader fails
     */
    static <T> T read(AgentOptions agent, Reader<T> reader) throws CommandException {
        Path dataPath = ArchiveOptions.ofNode(agent.configFile()).nodeDataPath();
        try {
            return new CurrentHistory(() -> leaderPosition(agent), dataPath, CATCH_UP_TIMEOUT).read(reader);
        } catch (IOException | DateTimeException e) {
            throw new CommandException(ExitStatus.FAILED, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException(ExitStatus.FAILED, e);
        }
    }

    <T> T read(Reader<T> reader) throws IOException, InterruptedException {
        DataFormat.requireReadableNode(dataPath);
        if (Files.notExists(dataPath.resolve("replicas"))) {
            throw new IOException(dataPath + " has no metadata yet; run the command on another candidate");
        }
        try (Closeable _ = new Archive(dataPath.resolve("archive")).lockShared()) {
            for (int attempt = 1; ; attempt++) {
                View view = awaitCurrent();
                try {
                    return reader.read(view);
                } catch (IOException e) {
                    if (attempt == ATTEMPTS || list().filesInUse().equals(view.filesInUse())) {
                        throw e;
                    }
                }
            }
        }
    }

    /** Polls, because another process writes the files. */
    private View awaitCurrent() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<Position> target = Optional.empty();
        String reason = "";
        while (true) {
            try {
                target = Optional.of(target.isPresent() ? target.get() : leader.position());
            } catch (IOException e) {
                reason = Failures.message(e);
            } catch (CommandException e) {
                return list().notCurrent(Failures.message(e));
            }
            View view = list();
            if (target.isPresent()) {
                if (!view.position().isBehind(target.get())) {
                    return view;
                }
                reason = "the leader is at position " + target.get() + ", but this node has reached only "
                        + view.position();
            }
            if (System.nanoTime() - deadline >= 0) {
                return view.notCurrent(reason);
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private View list() throws IOException {
        Catalogue catalogue = Catalogue.ofNode(dataPath);
        return new View(catalogue, catalogue.timelineEndingAt(Optional.empty()), Optional.empty());
    }

    /**
     * The position in the status can be half a second old, so mfsmaster is asked too. A remote standby has no route to
     * its client port, and relies on the status.
     */
    private static Position leaderPosition(AgentOptions agent) throws IOException, CommandException {
        Status status = agent.request(Api.STATUS, Api.EMPTY, REQUEST_TIMEOUT);
        Position reported = reportedPosition(status);
        Optional<InetSocketAddress> endpoint;
        try {
            endpoint = new ConfigReader()
                    .readClientEndpoints(agent.configFile()).stream().findFirst();
        } catch (ConfigException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
        if (endpoint.isEmpty()
                || status.nodes().stream()
                        .anyMatch(node -> node.isRemote() && node.name().equals(status.node()))) {
            return reported;
        }
        long version;
        try (MasterProbe master = MasterProbe.connect(endpoint.get(), REQUEST_TIMEOUT)) {
            version = master.info().metaVersion();
        } catch (IOException e) {
            throw new IOException("could not ask mfsmaster for its version: " + Failures.message(e), e);
        }
        // The epoch is read afterwards, because a new leader may have replied.
        return new Position(
                reportedPosition(agent.request(Api.STATUS, Api.EMPTY, REQUEST_TIMEOUT))
                        .epoch(),
                version);
    }

    private static Position reportedPosition(Status status) throws IOException {
        return status.nodes().stream()
                .filter(node -> status.leader().equals(Optional.of(node.name())))
                .flatMap(node -> node.position().stream())
                .findFirst()
                .orElseThrow(
                        () -> new IOException("the cluster has no leader, and another node may have later changes"));
    }
}
