package org.mfsha.core.protocol;

import java.util.Set;
import org.mfsha.core.NodeId;

/**
 * The standbys that the leader's runtime requests to have in the {@link InSyncSet}.
 *
 * @param serial distinguishes the requests of one leadership, so that a late response is not taken for a later request
 * @param standbys the standbys that have every entry acknowledged to clients, and for which each further reply waits;
 *     empty if the leader is alone
 * @param synchronous false with {@code SYNCHRONOUS = off}, in which case the core selects the standbys by their lag
 */
public record SyncStandbys(long serial, Set<NodeId> standbys, boolean synchronous) {
    public SyncStandbys {
        standbys = Set.copyOf(standbys);
    }
}
