package org.mfsha.agent.standby;

import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.node.config.Config;
import org.mfsha.node.installation.AccountLookup;
import org.mfsha.node.storage.ReplicaDirStore;

/**
 * The resources of this host that both roles of a candidate use.
 *
 * @param connections the known client connections of the leader
 * @param copies follows the changelog, and checks the copies of chunkservers that may have lost power
 * @param replyRecords the replies of the current and earlier leaders to the last changes of names
 */
public record CandidateHost(
        ReplicaDirStore store,
        MasterLauncher launcher,
        VirtualIp virtualIp,
        KnownConnections connections,
        UnmanagedMaster unmanagedMaster,
        CopyVerifier copies,
        ReplyRecords replyRecords) {
    /**
     * Cleans up after the previous agent process, and installs the firewall rules. If only that agent has died, its
     * guard may still run for a moment. If both have died, the virtual IP may still be on the interface.
     *
     * @param newMember whether this node has never accepted an epoch
     */
    public static CandidateHost open(
            Config config,
            VirtualIp.Opener opener,
            KnownConnections connections,
            CopyVerifier copies,
            boolean newMember)
            throws IOException, InterruptedException {
        Path dataPath = config.local().dataPath();
        var unmanagedMaster = new UnmanagedMaster(config);
        var launcher = new MasterLauncher(
                config, dataPath.resolve("run"), unmanagedMaster::ownsVirtualIp, MasterLauncher.Kernel.ofThisHost());
        var store = new ReplicaDirStore(dataPath, launcher.ownership());
        unmanagedMaster.detect(store, newMember);
        launcher.awaitOrphanExit();
        launcher.removeStaleVirtualIp();
        launcher.configStore().resolveNewAccounts(AccountLookup.TIMEOUT);
        VirtualIp virtualIp = opener.open(config.virtualIps(), config.master().ports(), connections);
        virtualIp.firewall().allowMetaloggers(config.metadataReaders());
        virtualIp.firewall().restrictLocalUsers(store.masterUid());
        return new CandidateHost(store, launcher, virtualIp, connections, unmanagedMaster, copies, new ReplyRecords());
    }
}
