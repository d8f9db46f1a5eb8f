package org.mfsha.agent.role;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.backup.archive.ActiveFiles;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.master.Charts;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.replication.loading.UnmanagedMaster;
import org.mfsha.core.election.Coordinator;

/** Copies MooseFS's {@link Charts} from the serving mfsmaster to every standby. A failure only loses chart data. */
public final class ChartsSync {
    /** The request for the leader's copy. Its body is the version that the sender has. */
    public static final String REQUEST = "fetch-charts";

    private static final Logger LOG = System.getLogger(ChartsSync.class.getName());
    private static final long INTERVAL_SECONDS = 60;

    private final Cluster cluster;
    private final MasterLauncher launcher;
    private final ReplicaController replica;
    private final UnmanagedMaster unmanagedMaster;

    /** Creates the task; {@link #run} needs a dedicated thread. */
    public ChartsSync(
            Cluster cluster, MasterLauncher launcher, ReplicaController replica, UnmanagedMaster unmanagedMaster) {
        this.cluster = cluster;
        this.launcher = launcher;
        this.replica = replica;
        this.unmanagedMaster = unmanagedMaster;
    }

    /** Runs until the agent fails. */
    public void run() throws InterruptedException {
        Optional<Path> updated = Optional.empty();
        for (long second = 1; !cluster.failed().await(1, TimeUnit.SECONDS); second++) {
            Optional<Path> current = replica.activeFiles().map(ActiveFiles::replicaDir);
            if (second % INTERVAL_SECONDS == 0 || !current.equals(updated)) {
                update();
                updated = current;
            }
        }
    }

    /** Updates this node's copy, and that of its standby. */
    public void update() {
        Charts charts = launcher.charts();
        Coordinator.View view = cluster.view().get();
        Optional<Path> directory = replica.activeFiles().map(ActiveFiles::replicaDir);
        try {
            if (unmanagedMaster.hasImportPermit()) {
                charts.collectFrom(cluster.members().config().master().dataPath());
            } else if (view.leading().isEmpty() && view.leader().isPresent()) {
                byte[] version = ByteBuffer.allocate(Long.BYTES)
                        .putLong(charts.version())
                        .array();
                try (InputStream reply = cluster.network().request(view.leader().get(), REQUEST, version)) {
                    charts.receive(reply);
                }
            }
            if (directory.isPresent() && view.leading().isPresent()) {
                charts.collectFrom(directory.get());
            } else if (directory.isPresent()) {
                charts.installInto(directory.get(), launcher.ownership());
            }
        } catch (IOException e) {
            // The usual causes, an unreachable leader and a full disk, are reported as problems.
            LOG.log(Level.DEBUG, "could not copy the data of the MooseFS charts: {0}", e.getMessage());
        }
    }

    /** Answers a {@link #REQUEST}. Thread-safe. */
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        launcher.charts().send(new DataInputStream(body).readLong(), response);
    }
}
