package org.mfsha.moosefs.placement;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.StorageClasses;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/**
 * The chunkservers and chunks of a file system at one moment, as its mfsmaster describes them.
 *
 * @param master the version of mfsmaster
 * @param chunks must have been read after the list, so that the counts cover every chunkserver in it
 * @param classes empty if they are unknown, or not {@linkplain #needsClasses needed}
 * @param hostOf names the host that has a dotted IPv4 address. Addresses with the same name fail together
 */
public record Site(
        MooseVersion master,
        ChunkserverList list,
        ChunkProgress chunks,
        Optional<StorageClasses> classes,
        PlacementSettings settings,
        UnaryOperator<String> hostOf) {

    /** Returns whether the storage classes can change any answer. At most sites, they normally cannot. */
    public boolean needsClasses() {
        return chunks.endangeredChunks() > 0
                || countWithRegularDisks() < chunks.highestGoal()
                || settings.distinct() != 0
                || !sharedHosts().isEmpty();
    }

    /** Returns a copy with other storage classes. */
    public Site with(Optional<StorageClasses> newClasses) {
        return new Site(master, list, chunks, newClasses, settings, hostOf);
    }

    /** Returns the selected chunkservers by the names of their hosts. */
    public SortedMap<String, List<Chunkserver>> hosts(Predicate<Chunkserver> selected) {
        return list.servers().stream()
                .filter(selected)
                .collect(Collectors.groupingBy(
                        server -> hostOf.apply(server.address()), TreeMap::new, Collectors.toList()));
    }

    /** Returns the connected chunkservers of each host that has several. */
    SortedMap<String, List<Chunkserver>> sharedHosts() {
        SortedMap<String, List<Chunkserver>> hosts = hosts(Chunkserver::connected);
        hosts.values().removeIf(servers -> servers.size() < 2);
        return hosts;
    }

    long countWithRegularDisks() {
        return list.servers().stream()
                .filter(server -> server.disks().hasRegular())
                .count();
    }

    /** Returns the addresses of the chunkservers on these hosts, both as listed and as they are before REMAP_BITS. */
    List<String> addressesOf(Collection<String> hosts) {
        return list.servers().stream()
                .map(Chunkserver::address)
                .filter(address -> hosts.contains(hostOf.apply(address)))
                .flatMap(address -> Stream.of(address, settings.remap().original(address)))
                .distinct()
                .toList();
    }

    /** Returns the classes that have chunks. In a file system without chunks, those of its directories count. */
    List<StorageClass> classesInUse() {
        List<StorageClass> all = classes.map(StorageClasses::classes).orElse(List.of());
        boolean isEmpty = all.stream().noneMatch(StorageClass::hasChunks);
        return all.stream()
                .filter(each -> isEmpty ? each.assigned() : each.hasChunks())
                .toList();
    }
}
