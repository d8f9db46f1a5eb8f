package org.mfsha.moosefs.placement;

import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.mfsha.moosefs.placement.HostLoss.Kind;
import org.mfsha.moosefs.placement.HostLoss.Obstacle;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.StorageClasses.Mode;
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/**
 * Predicts where mfsmaster may put the pieces of a chunk, and leave them (chunks.c; 3.0.117 and 4.59.2). Immutable.
 *
 * <ul>
 *   <li>It matches the copies to groups of chunkservers by their labels, one copy to each group (do_advanced_match).
 *       The separation forms the groups. A chunkserver that has no rack, or none of the distinguishing labels, is a
 *       group of its own.
 *   <li>Unless the rule is strict, any chunkserver gets a copy that is left over (do_extend_match).
 *   <li>It moves a copy only if that allows a larger matching (chunk_calculate_endanger_priority).
 *   <li>Erasure-coded parts follow the labels, but no separation (chunk_get_available_servers_for_parts).
 *   <li>MooseFS 3 applies CHUNKS_UNIQUE_MODE to a new chunk only if its rule has labels (chunk_creation_servers).
 * </ul>
 */
public final class PlacementRules {
    private final Site site;

    /** The chunkservers that can receive a piece. */
    private final List<Chunkserver> usable;

    /** A rule that mfsmaster applies to the chunks of a class, with the separation that is in effect for it. */
    private record Applied(String className, Rule rule, int distinct) {}

    private record Exposure(Set<String> classes, Set<String> hosts) {}

    /** Creates the rules of a site. If its storage classes are unknown, there are none. */
    public PlacementRules(Site site) {
        this.site = site;
        this.usable = site.list().servers().stream()
                .filter(server -> hasSpace(server) && !server.maintenance())
                .toList();
    }

    private static boolean hasSpace(Chunkserver server) {
        return server.disks().hasRegular() && !server.full();
    }

    /** Returns the reasons for which a host with several chunkservers can get too much of a chunk. */
    List<Obstacle> obstacles() {
        SortedMap<String, List<Chunkserver>> hosts = site.sharedHosts();
        hosts.values().removeIf(servers -> servers.stream().noneMatch(PlacementRules::hasSpace));
        Map<String, Exposure> byRemedy = new LinkedHashMap<>();
        for (Applied each : applied()) {
            int best = matched(each, usable);
            hosts.forEach((host, servers) -> {
                if (each.rule().goal() > 1 && dependsOn(servers, each, best)) {
                    Exposure exposure = byRemedy.computeIfAbsent(
                            remedy(each, servers, best), _ -> new Exposure(new TreeSet<>(), new TreeSet<>()));
                    exposure.classes().add(each.className());
                    exposure.hosts().add(host);
                }
            });
        }
        List<Obstacle> found = new ArrayList<>();
        byRemedy.forEach((remedy, exposure) -> found.add(new Obstacle(
                Kind.RULE,
                site.addressesOf(exposure.hosts()),
                "the storage class " + HostLoss.names(List.copyOf(exposure.classes()))
                        + " lets a chunk depend on one host with several chunkservers ("
                        + HostLoss.names(List.copyOf(exposure.hosts())) + ")",
                Optional.of(remedy))));
        return found;
    }

    /** Returns whether a rule demands a second copy, and has the chunkservers for it. */
    boolean canAddSecondCopy(Rule rule) {
        int places = rule.mode() == Mode.STRICT
                ? Matching.size(rule.pieces(), usable, groups(distinct(rule)))
                : usable.size();
        return rule.goal() > 1 && places > 1;
    }

    /** Returns whether every rule with several copies has more of them than a host with so many chunkservers holds. */
    boolean allGoalsExceed(int chunkservers) {
        return applied().stream().map(Applied::rule).allMatch(rule -> rule.goal() == 1 || rule.goal() > chunkservers);
    }

    /**
     * Returns whether mfsmaster places some chunks by matching, and has fewer chunkservers than their goal. It matches
     * if a rule has labels or a separation (storageclass.c, sclass_mode_fix_has_labels), whatever labels the
     * chunkservers have.
     */
    public boolean hasUnreachableMatchedGoal() {
        long servers = site.countWithRegularDisks();
        return applied().stream()
                .filter(each -> !each.rule().isEncoded() && each.rule().goal() > servers)
                .anyMatch(each -> each.rule().hasLabels()
                        || each.rule().distinct() != 0
                        || site.settings().distinct() != 0);
    }

    /** Returns the classes in use whose separation by labels or by racks CHUNKS_UNIQUE_MODE cancels. */
    public List<String> overriddenClasses() {
        int global = site.settings().distinct();
        return applied().stream()
                .filter(each ->
                        global != 0 && !each.rule().isEncoded() && each.rule().goal() > 1)
                .filter(each -> (each.rule().distinct() & ~global & ~Rule.ADDRESS) != 0)
                .map(Applied::className)
                .distinct()
                .toList();
    }

    /** Every chunk starts under the rules for creating and keeping, and returns to the latter when it is changed. */
    private List<Applied> applied() {
        List<Applied> all = new ArrayList<>();
        for (StorageClass each : site.classesInUse()) {
            boolean ignoresSettings =
                    site.master().major() == 3 && !each.create().hasLabels();
            all.add(new Applied(each.name(), each.create(), ignoresSettings ? 0 : distinct(each.create())));
            all.add(new Applied(each.name(), each.keep(), distinct(each.keep())));
            each.states().stream()
                    .skip(1)
                    .filter(state -> state.chunks() > 0 && !staysInCopies(state))
                    .forEach(state -> all.add(new Applied(each.name(), state.rule(), distinct(state.rule()))));
        }
        return all;
    }

    private int distinct(Rule rule) {
        return rule.isEncoded()
                ? 0
                : site.settings().distinct() != 0 ? site.settings().distinct() : rule.distinct();
    }

    /** Encoding needs a spare chunkserver for each checksum (chunk_check_forcekeep_condidiotns_for_ec). */
    private boolean staysInCopies(State state) {
        Rule rule = state.rule();
        if (!rule.isEncoded() || state.encoded() > 0) {
            return false;
        }
        IntPredicate data =
                rule.mode() == Mode.LOOSE ? _ -> true : rule.pieces().getFirst();
        IntPredicate checksum =
                rule.mode() == Mode.LOOSE ? _ -> true : rule.pieces().getLast();
        int spare = rule.goal() - 1;
        return countUsable(data.or(checksum)) < rule.pieces().size() + spare
                || countUsable(data) < rule.pieces().size()
                || countUsable(checksum) < 2L * spare;
    }

    private long countUsable(IntPredicate labels) {
        return usable.stream().mapToInt(Chunkserver::labels).filter(labels).count();
    }

    /**
     * Returns whether mfsmaster may be content with a placement that cannot be read without a host.
     *
     * @param best the size of the matching with all usable chunkservers
     */
    private boolean dependsOn(List<Chunkserver> host, Applied applied, int best) {
        Rule rule = applied.rule();
        if (rule.isEncoded()) {
            boolean followsLabels = rule.mode() == Mode.STRICT
                    || (rule.mode() == Mode.DEFAULT && best == rule.pieces().size());
            return (followsLabels ? matched(applied, host) : host.size()) >= rule.goal();
        }
        boolean omitsLeftovers = rule.mode() == Mode.STRICT && (rule.hasLabels() || applied.distinct() != 0);
        boolean hasRoom = omitsLeftovers || host.size() >= Math.min(rule.goal(), usable.size());
        return hasRoom && (isRelaxed(rule) || matched(applied, host) >= best);
    }

    private static boolean isRelaxed(Rule rule) {
        return rule.mode() == Mode.LOOSE && rule.overloaded();
    }

    private int matched(Applied applied, List<Chunkserver> servers) {
        return Matching.size(applied.rule().pieces(), servers, groups(applied.distinct()));
    }

    private Function<Chunkserver, String> groups(int distinct) {
        if ((distinct & Rule.ADDRESS) != 0) {
            return Chunkserver::address;
        }
        if ((distinct & Rule.RACK) != 0) {
            return server -> rackOf(server).map(rack -> "rack " + rack).orElse(server.endpoint());
        }
        return server ->
                (server.labels() & distinct) == 0 ? server.endpoint() : "labels " + (server.labels() & distinct);
    }

    private Optional<String> rackOf(Chunkserver server) {
        return site.settings().topology().rackOf(Inet4Address.ofLiteral(server.address()));
    }

    /** Each remedy only adds a constraint or a resource. CHUNKS_UNIQUE_MODE would replace constraints in MooseFS 4. */
    private String remedy(Applied applied, List<Chunkserver> host, int best) {
        Rule rule = applied.rule();
        int distinct = applied.distinct();
        if (rule.isEncoded()) {
            int needed = Math.ceilDiv(rule.pieces().size(), rule.goal() - 1);
            if (site.hosts(Chunkserver::connected).size() < needed) {
                return "its erasure-coded parts need at least " + needed + " hosts: add hosts, or give the files a"
                        + " class with full copies";
            }
            return "MooseFS does not separate erasure-coded parts by host: run one chunkserver with all disks of each"
                    + " host, or give one chunkserver of each host a label and demand it, as in @4+1,E";
        }
        if (isRelaxed(rule)) {
            return "the class ignores its labels while chunkservers are overloaded: end that with"
                    + " `mfsscadmin modify -m D CLASS`";
        }
        if (best < rule.goal()) {
            return "too few other chunkservers can take its copies: add or bring back one on another host that has free"
                    + " space, is not in maintenance, and has the labels or the rack that the class needs";
        }
        long addresses = host.stream().map(Chunkserver::address).distinct().count();
        if (addresses > 1 && (distinct & ~Rule.ADDRESS) == 0) {
            return "MooseFS takes each address for a host: let all chunkservers of a host use the same address";
        }
        if ((distinct & Rule.RACK) != 0) {
            return "put all addresses of each host into one rack in mfstopology.cfg, and run `mfsha apply`";
        }
        if (distinct != 0) {
            return "give all chunkservers of a host the same one of the labels " + letters(distinct)
                    + " in mfschunkserver.cfg";
        }
        if (site.master().major() > 3) {
            return "append /[IP] to each rule of the class that has no separation, as in"
                    + " `mfsscadmin modify -K '2*/[IP]' CLASS`";
        }
        String labels = "MooseFS 3 follows CHUNKS_UNIQUE_MODE for new chunks only in a class with labels: use one"
                + " such as 2A, with LABELS = A on all chunkservers";
        return site.settings().distinct() != 0
                ? labels
                : "set CHUNKS_UNIQUE_MODE = 1 in mfsmaster.cfg, and run `mfsha apply`. " + labels;
    }

    private static String letters(int labels) {
        return IntStream.range(0, 26)
                .filter(bit -> (labels >> bit & 1) != 0)
                .mapToObj(bit -> Character.toString('A' + bit))
                .collect(Collectors.joining(", "));
    }
}
