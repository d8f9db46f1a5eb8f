package org.mfsha.moosefs.takeover.commands;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnChunks;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.PlaceholderChunkserver;

/**
 * Tracks the addresses at which the known chunkservers accept clients (csdb.c, csdb_mr_op, 3.0.117 to 4.59.2).
 * Unrecognized entries are assumed not to change them. Not thread-safe.
 */
public final class ChunkserverTracker implements Tracker {
    private static final int ADD = 0;
    private static final int DELETE = 1;
    private static final int NEW_ADDRESS = 2;
    private static final int NEW_ID = 3;

    /** The number of chunkserver ids that mfsmaster can assign. */
    private static final int MAX_CHUNKSERVERS = 65_535;

    private final Map<InetSocketAddress, Long> ids = new HashMap<>();

    private ChunkserverTracker() {}

    /** Creates a tracker from the section CSDB of a checkpoint. */
    public static ChunkserverTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        var tracker = new ChunkserverTracker();
        boolean readable = reader.read(
                checkpoint,
                "CSDB",
                record -> tracker.add(endpoint(record.value("chunkserver"), record.value("port")), record.value("id")));
        if (!readable) {
            tracker.ids.clear();
        }
        return tracker;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (entry.operation().onChunks() != OnChunks.CHUNKSERVER) {
            return;
        }
        long change = entry.number(0);
        InetSocketAddress endpoint = endpoint(entry.number(1), entry.number(2));
        if (change == NEW_ADDRESS) {
            ids.values().remove(entry.number(3));
        }
        if (change == DELETE) {
            ids.remove(endpoint);
        } else if (change == ADD || change == NEW_ADDRESS || change == NEW_ID) {
            add(endpoint, entry.number(3));
        }
    }

    private void add(InetSocketAddress endpoint, long id) {
        if (ids.size() < MAX_CHUNKSERVERS) {
            ids.put(endpoint, id);
        }
    }

    private static InetSocketAddress endpoint(long address, long port) {
        // A literal without dots is the address as one number.
        return new InetSocketAddress(Inet4Address.ofLiteral(Long.toString(address & 0xffff_ffffL)), (char) port);
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {}

    /** Returns the addresses at which the known chunkservers accept clients. Placeholder chunkservers have none. */
    public Set<InetSocketAddress> endpoints() {
        return ids.keySet().stream()
                .filter(endpoint -> endpoint.getPort() != PlaceholderChunkserver.PORT)
                .collect(Collectors.toUnmodifiableSet());
    }
}
