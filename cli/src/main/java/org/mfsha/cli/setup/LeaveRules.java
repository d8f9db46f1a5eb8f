package org.mfsha.cli.setup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.status.Impact;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Status;

/**
 * Makes the decisions of {@code mfsha leave} for the operator's options, without I/O. They keep the newest metadata in
 * service, and prevent a second master. Each refusal is an {@link IOException} with a message for the operator.
 *
 * @param master whether this host continues with a plain mfsmaster
 * @param force whether to continue without the guarantee that this host has the newest metadata
 * @param metadata the file to serve; empty for the newest metadata of this node
 * @param skipped the versions of the changelog entries to skip
 */
public record LeaveRules(boolean master, boolean force, Optional<Path> metadata, Set<Long> skipped) {
    /** What {@code mfsha leave} does with MASTER_DATA_PATH. */
    enum Installation {
        /** The directory receives the metadata for the plain mfsmaster. */
        EXPORT,
        /** The outdated metadata in the directory is moved away, because systemd could start an mfsmaster with it. */
        ARCHIVE,
        /**
         * The directory is left unchanged, because it belongs to the operator's mfsmaster or has no outdated metadata.
         */
        KEEP
    }

    /** The version that the plain mfsmaster will serve, and the files from which it is restored. */
    public record Source(Timeline timeline, long version) {
        /**
         * Returns {@code epoch:version}, by which the operator compares the candidates. The epoch is the one in which
         * that version was written, and not the node's latest epoch. The latter would make a node with a damaged
         * changelog look newer than its data is.
         */
        public String position() {
            return timeline.branch().epochOf(version) + ":" + version;
        }
    }

    /** Returns why the options contradict each other; empty if they do not. */
    public Optional<String> usageError() {
        if ((!master && (force || !skipped.isEmpty())) || (metadata.isPresent() && !force)) {
            return Optional.of("--force and --skip-entry require --master, and --metadata requires --force");
        }
        if (metadata.isPresent() && !skipped.isEmpty()) {
            return Optional.of("--skip-entry has no effect with --metadata: pass it to `mfsha restore`");
        }
        return Optional.empty();
    }

    /**
     * Checks the options when an earlier {@code mfsha leave} was interrupted after its point of no return. If that run
     * had no {@code --master}, the option cannot be added now.
     *
     * @param committedAsMaster whether the interrupted run had {@code --master}
     */
    void checkResumption(boolean committedAsMaster) throws IOException {
        if (master && !committedAsMaster) {
            throw new IOException("an interrupted run without --master has already removed this node, so no mfsmaster"
                    + " can be started: run `mfsha leave` without options to complete it");
        }
    }

    /**
     * Fails unless this node may leave now.
     *
     * @param status empty if the agent is not running
     * @param lastLeader whether an earlier run of {@code mfsha leave --master} on this node has kept the other nodes
     *     from taking over, and no later epoch is known
     * @param virtualIpServed tests whether an mfsmaster on another host serves at the virtual IP. It is called only if
     *     the result matters, because it can take a second
     */
    public void checkNode(NodeKind kind, Optional<Status> status, boolean lastLeader, BooleanSupplier virtualIpServed)
            throws IOException {
        boolean leader = status.filter(own -> own.leader().equals(Optional.of(own.node())))
                .isPresent();
        if (!master) {
            if (leader || (lastLeader && !virtualIpServed.getAsBoolean())) {
                throw new IOException("this node has the newest metadata: add --master to serve it with plain MooseFS,"
                        + " or run `mfsha switchover` first");
            }
        } else if (!kind.hasReplica()) {
            throw new IOException("a witness has no metadata: use --master on the leader");
        } else if (!leader || force) {
            checkMasterWithoutLeadership(status, lastLeader, virtualIpServed);
        } else {
            for (NodeStatus node : status.orElseThrow().nodes()) {
                if (!node.reachable() && node.kind().equals(NodeKind.CANDIDATE.label())) {
                    throw new IOException(node.name() + " is unreachable and could take over later: start it, or"
                            + " remove it with `mfsha member remove`");
                }
            }
        }
    }

    private void checkMasterWithoutLeadership(
            Optional<Status> status, boolean lastLeader, BooleanSupplier virtualIpServed) throws IOException {
        Optional<String> leader = status.flatMap(Status::leader);
        if (force && leader.isPresent()) {
            throw new IOException(leader.get() + " is the leader: run this command there, without --force");
        }
        if (!force
                && (leader.isPresent()
                        || !(lastLeader
                                || status.filter(LeaveRules::isNewestOfBlockedNodes)
                                        .isPresent()))) {
            throw new IOException("this node is not the leader, so another node may have newer metadata: run this"
                    + " command on the leader; if no node can become the leader, see --force");
        }
        if (virtualIpServed.getAsBoolean()) {
            throw new IOException("an mfsmaster is already serving at the virtual IP, and may have newer metadata:"
                    + " omit --master on this host");
        }
    }

    /**
     * Returns whether no node can take over for lack of the interposer, and none has a longer log than this one. Plain
     * MooseFS is then the only way to serve with the installed mfsmaster.
     */
    private static boolean isNewestOfBlockedNodes(Status status) {
        Optional<Position> own = status.nodes().stream()
                .filter(node -> node.name().equals(status.node()) && node.isBlockedBy(Reason.INTERPOSER_INACTIVE))
                .findFirst()
                .flatMap(NodeStatus::position);
        return own.isPresent()
                && otherReplicas(status).stream()
                        .filter(node -> !node.isRemote())
                        .allMatch(node -> node.reachable()
                                && (node.isBlockedBy(Reason.INTERPOSER_INACTIVE) || node.isBlockedBy(Reason.DISSOLVED))
                                && node.position()
                                        .filter(other -> other.compareTo(own.get()) <= 0)
                                        .isPresent());
    }

    /**
     * Fails if a directory has no room for the metadata. mfsmaster would repeat a failed save indefinitely, with its
     * ports closed (metadata.c, meta_term).
     */
    static void checkSpace(Path directory, long freeBytes, long metadataBytes) throws IOException {
        if (freeBytes < metadataBytes) {
            throw new IOException(directory + " has " + freeBytes + " bytes of free space, but the metadata needs at"
                    + " least " + metadataBytes + ": free some space, and run this command again");
        }
    }

    /** Returns the other nodes that have metadata, with which they could serve beside the plain mfsmaster. */
    public static List<NodeStatus> otherReplicas(Status status) {
        return status.nodes().stream()
                .filter(node -> !node.kind().equals(NodeKind.WITNESS.label())
                        && !node.name().equals(status.node()))
                .toList();
    }

    /**
     * Returns whether the cluster is serving clients. Only then may a step access the file system without the risk of
     * hanging.
     */
    static boolean isServing(Status status) {
        return status.leader().isPresent()
                && status.problems().stream().noneMatch(problem -> problem.id().impact() == Impact.OUTAGE);
    }

    /**
     * Returns the {@code metadata.mfs} that mfsmaster has saved at its exit, if no later entry is known. A plain
     * mfsmaster can load that file without a restore.
     *
     * @param catalogue the node's files. The host must not have restarted since the save, because mfsmaster does not
     *     fsync the file
     */
    Optional<Path> savedAtExit(Catalogue catalogue) throws IOException {
        if (force || !skipped.isEmpty() || !catalogue.problems().isEmpty()) {
            return Optional.empty();
        }
        Timeline timeline = catalogue.timelineEndingAt(Optional.empty());
        return timeline.checkpoints().stream()
                .filter(checkpoint -> checkpoint.first() == timeline.end())
                .map(Segment::file)
                .filter(file -> file.endsWith("metadata.mfs"))
                .findFirst();
    }

    /** Selects the newest version that can be restored. Only with {@code force} may later entries be left out. */
    Source source(Catalogue catalogue) throws IOException {
        Timeline timeline = catalogue.timelineEndingAt(Optional.empty());
        if (timeline.checkpoints().isEmpty()) {
            throw timeline.notRestorable("the metadata");
        }
        var source = new Source(timeline, timeline.restorableEnd());
        String remedy = "add --force to use the position " + source.position();
        if (!force && !catalogue.problems().isEmpty()) {
            throw new IOException("the newest metadata may be unreadable: " + catalogue.problems()
                    + "; move these files away if they are old, or " + remedy);
        }
        if (!force && source.version() < timeline.end()) {
            throw new IOException("changelog entry " + source.version() + " is missing on this node: use another"
                    + " candidate, or " + remedy);
        }
        return source;
    }

    /**
     * Decides about MASTER_DATA_PATH after the agent has stopped.
     *
     * @param unmanaged whether an mfsmaster is running in it
     * @param outdated whether a cluster has served since its metadata was written
     */
    Installation installation(boolean unmanaged, boolean outdated) throws IOException {
        if (!master) {
            return !unmanaged && outdated ? Installation.ARCHIVE : Installation.KEEP;
        }
        if (unmanaged) {
            throw new IOException("an mfsmaster is already running in MASTER_DATA_PATH, and may have newer metadata:"
                    + " omit --master on this host");
        }
        return Installation.EXPORT;
    }
}
