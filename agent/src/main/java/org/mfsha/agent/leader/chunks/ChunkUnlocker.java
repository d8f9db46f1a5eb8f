package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.Map;
import org.mfsha.agent.leader.connections.AbandonedChunkLocks;
import org.mfsha.agent.master.AgentConnection;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.RootSession;
import org.mfsha.moosefs.wire.UnlockClient;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.ConfigStore;

/**
 * Unlocks chunks in the running mfsmaster, and fences their writers. Thread-safe.
 *
 * <p>mfsmaster would keep a chunk's version for the next write (chunks.c, needverincrease; 3.0.117 and 4.59.2). The
 * chunkservers would then still accept the data of a host that was evicted by mistake, or data that is still on its
 * way. No chunk is therefore unlocked before mfsmaster is certain to raise its version.
 */
record ChunkUnlocker(MasterEndpoint endpoint, Interposer interposer, ConfigStore configs, Placeholders placeholders)
        implements AbandonedChunkLocks.Unlocker {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Override
    public void unlock(Map<Long, Long> holders) throws IOException {
        try (MasterProbe master = endpoint.probeMaster(TIMEOUT)) {
            MooseVersion version = master.version();
            try (UnlockClient client = open(version)) {
                placeholders.raiseNextVersions(master, version, holders.keySet());
                client.unlock(holders);
            }
        }
    }

    private UnlockClient open(MooseVersion version) throws IOException {
        var failure = new IOException("mfsexports.cfg has no writable export of an existing directory");
        for (ExportTable.Request request :
                ExportTable.parse(configs.current().text(SettingsFile.EXPORTS)).requestsForWriting(version.toWire())) {
            var connection = new AgentConnection(interposer.connectAs((Inet4Address) request.address()), TIMEOUT);
            try {
                return UnlockClient.open(connection, version, request.directory(), request.password(), TIMEOUT);
            } catch (RootSession.RefusedException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }
}
