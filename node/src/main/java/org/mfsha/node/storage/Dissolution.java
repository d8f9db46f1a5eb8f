package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Stores this node's record that {@code mfsha leave --master} is dissolving the cluster. The node that runs the command
 * is the <i>last leader</i>. It first makes all other nodes with metadata record its name, which keeps them from taking
 * over, and then records its own epoch. Thread-safe. Only one process may modify each of the two records.
 */
public final class Dissolution {
    /**
     * The text at the start of the {@link #blocker} message, which explains why this node must not become the leader.
     */
    public static final String REASON = "the cluster was dissolved";

    private final Path dissolvedFile;
    private final Path lastLeaderFile;
    private volatile Optional<String> dissolvedBy;

    /**
     * Loads the state from {@code DATA_PATH}.
     *
     * @throws IOException if a file is corrupt, so that it is unknown whether this node may become the leader
     */
    public Dissolution(Path dataPath) throws IOException {
        this.dissolvedFile = dataPath.resolve("dissolved");
        this.lastLeaderFile = dataPath.resolve("last-leader");
        try {
            this.dissolvedBy = DurableFile.read(dissolvedFile).map(lines -> String.join(" ", lines));
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; remove the file only if no plain mfsmaster has been started", e);
        }
    }

    /** Returns the node that has dissolved the cluster; empty if no other node has. */
    public Optional<String> dissolvedBy() {
        return dissolvedBy;
    }

    /** Returns why this node must not become the leader, with the remedies. */
    public Optional<String> blocker() {
        return dissolvedBy.map(node -> REASON + " by `mfsha leave --master` on " + node
                + ". If it has finished, run `mfsha leave` on all other nodes. Otherwise repeat it, or undo it there"
                + " with `mfsha leave --cancel`");
    }

    /**
     * Records that another node is dissolving the cluster. This replaces any record that this node itself may continue
     * as the plain master.
     */
    public synchronized void recordDissolvedBy(String node) throws IOException {
        forgetLastLeader();
        DurableFile.write(dissolvedFile, List.of(node));
        dissolvedBy = Optional.of(node);
    }

    /** Undoes {@link #recordDissolvedBy}. */
    public synchronized void forgetDissolvedBy() throws IOException {
        delete(dissolvedFile);
        dissolvedBy = Optional.empty();
    }

    /** Records that this node is the leader of an epoch, and that no other node can take over. */
    public void recordLastLeader(long epoch) throws IOException {
        DurableFile.write(lastLeaderFile, List.of(Long.toString(epoch)));
    }

    /**
     * Deletes the record of {@link #recordLastLeader} that no other node can take over from this one. Call this before
     * any step that lets another node take over again.
     */
    public void forgetLastLeader() throws IOException {
        delete(lastLeaderFile);
    }

    /**
     * Returns the epoch in which this node, as the leader, has kept all other nodes from taking over; empty if
     * {@link #recordLastLeader} has recorded none. It reads the file at each call, because a command writes that file.
     */
    public Optional<Long> lastLeaderEpoch() throws IOException {
        try {
            return DurableFile.read(lastLeaderFile).map(lines -> Long.valueOf(String.join(" ", lines)));
        } catch (NumberFormatException e) {
            throw new IOException(lastLeaderFile + " does not contain an epoch: remove the file", e);
        }
    }

    private static void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            DurableFile.fsyncParent(file);
        }
    }
}
