package org.mfsha.agent.leader.chunks;

import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.status.StorageHost;

/** Sums up mfsmaster's list of chunkservers by host. Has no side effects. */
final class StorageHosts {
    private StorageHosts() {}

    /** Returns the hosts in the order of their names. Several addresses with one name are one host. */
    static List<StorageHost> of(ChunkserverList list, UnaryOperator<String> hostName) {
        Set<Chunkserver> unusable = Set.copyOf(list.unusable());
        return list.servers().stream()
                .collect(Collectors.groupingBy(
                        server -> hostName.apply(server.address()), TreeMap::new, Collectors.toList()))
                .entrySet()
                .stream()
                .map(host -> describe(host.getKey(), host.getValue(), unusable))
                .toList();
    }

    private static StorageHost describe(String name, List<Chunkserver> servers, Set<Chunkserver> unusable) {
        long used = servers.stream().mapToLong(Chunkserver::usedBytes).sum();
        return new StorageHost(
                name,
                servers.size(),
                (int) servers.stream().filter(unusable::contains).count(),
                used - used % MooseConstants.CHUNK_BYTES, // Every change makes the peers fetch the leader's report.
                servers.stream().mapToLong(Chunkserver::totalBytes).sum());
    }
}
