package org.mfsha.agent.role;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.backup.archive.ActiveFiles;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.network.requests.Replies;
import org.mfsha.agent.network.requests.ReplyWriter;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.node.installation.Charts;

/** Copies MooseFS's {@link Charts} from the serving mfsmaster to every standby. A failure only loses chart data. */
public final class ChartsSync {
    private static final Logger LOG = System.getLogger(ChartsSync.class.getName());
    private static final long INTERVAL_SECONDS = 60;

    private final Members members;
    private final CurrentView currentView;
    private final Requester requester;
    private final MasterLauncher launcher;
    private final ReplicaController replica;
    private final UnmanagedMaster unmanagedMaster;

    /** Creates the task; {@link #run} needs a dedicated thread. */
    public ChartsSync(
            Members members,
            CurrentView currentView,
            Requester requester,
            MasterLauncher launcher,
            ReplicaController replica,
            UnmanagedMaster unmanagedMaster) {
        this.members = members;
        this.currentView = currentView;
        this.requester = requester;
        this.launcher = launcher;
        this.replica = replica;
        this.unmanagedMaster = unmanagedMaster;
    }

    /** Runs until the agent fails. */
    public void run(CountDownLatch failed) throws InterruptedException {
        Optional<Path> updated = Optional.empty();
        for (long second = 1; !failed.await(1, TimeUnit.SECONDS); second++) {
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
        Coordinator.View view = currentView.get();
        Optional<Path> directory = replica.activeFiles().map(ActiveFiles::replicaDir);
        try {
            if (unmanagedMaster.hasImportPermit()) {
                charts.collectFrom(members.config().master().dataPath());
            } else if (view.leading().isEmpty() && view.leader().isPresent()) {
                fetch(charts, view.leader().get());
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

    private void fetch(Charts charts, NodeId leader) throws IOException {
        var own = new Requests.Version(charts.version());
        try (Replies<Requests.Version> replies = requester.open(leader, Requests.FETCH_CHARTS, own)) {
            Requests.Version offered = replies.next();
            if (isNews(offered, own)) {
                charts.replace(offered.value(), replies.attachment());
            }
        }
    }

    /** Replies to {@link Requests#FETCH_CHARTS}. Thread-safe. */
    public void send(Requests.Version known, ReplyWriter<Requests.Version> replies) throws IOException {
        Charts charts = launcher.charts();
        var own = new Requests.Version(charts.version());
        replies.send(own, isNews(own, known) ? charts::copyTo : _ -> {});
    }

    private static boolean isNews(Requests.Version offered, Requests.Version known) {
        return offered.value() != 0 && !offered.equals(known);
    }
}
