package org.mfsha.agent.standby.upkeep;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.core.NodeId;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.workers.Failures;

/**
 * Determines the metadata format of the installed mfsmaster as soon as another node runs a different version. The
 * heartbeats then carry the format, so that an older standby can compare it with its own. Not thread-safe.
 */
public record FormatExaminer(MasterLauncher launcher, Members members, PeerTable peers) {
    private static final Logger LOG = System.getLogger(FormatExaminer.class.getName());

    /** Determines the format if it is unknown and a peer runs another version. Returns false if that has failed. */
    public boolean examineIfNeeded() throws InterruptedException {
        Optional<MasterRelease> installed = launcher.installedRelease();
        if (installed.isEmpty() || installed.get().format().isPresent() || !differsFromPeer(installed.get())) {
            return true;
        }
        try {
            launcher.examineFormat();
            return true;
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not determine the metadata format of the installed mfsmaster, so a node with an older"
                            + " version cannot take over: {0}",
                    Failures.message(e));
            return false;
        }
    }

    private boolean differsFromPeer(MasterRelease installed) {
        return members.cluster().peers().stream()
                .flatMap(peer -> peers.of(new NodeId(peer.name())).stream())
                .flatMap(seen -> MooseVersion.parse(seen.status().masterVersion()).stream())
                .anyMatch(version -> !version.equals(installed.version()));
    }
}
