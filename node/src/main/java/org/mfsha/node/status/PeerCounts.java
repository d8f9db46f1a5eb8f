package org.mfsha.node.status;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The numbers of chunkservers or of mounts. Immutable.
 *
 * @param connected those that work
 * @param absent those that are not connected, and the chunkservers without a working disk
 * @param refused the mounts that mfsmaster rejects
 * @param unavailable the first 100 of the absent and refused ones, by urgency and then with the latest first
 */
public record PeerCounts(int connected, int absent, int refused, List<UnavailablePeer> unavailable) {
    private static final int MAX_LISTED = 100;
    private static final int MAX_NAMED = 3;

    /** Copies the list. */
    public PeerCounts {
        unavailable = List.copyOf(unavailable);
    }

    /** Counts the unavailable peers, and lists the first ones. Only their addresses are passed to {@code hostName}. */
    public static PeerCounts of(int connected, Collection<UnavailablePeer> all, UnaryOperator<String> hostName) {
        int refused = (int) all.stream()
                .filter(peer -> peer.state() == UnavailablePeer.State.REFUSED)
                .count();
        List<UnavailablePeer> listed = all.stream()
                .sorted(Comparator.comparing(UnavailablePeer::state)
                        .thenComparing(UnavailablePeer::since, Comparator.reverseOrder())
                        .thenComparing(UnavailablePeer::name))
                .limit(MAX_LISTED)
                .map(peer -> new UnavailablePeer(
                        hostName.apply(peer.address()), peer.address(), peer.instance(), peer.state(), peer.since()))
                .toList();
        return new PeerCounts(connected, all.size() - refused, refused, listed);
    }

    /** Formats the first few of {@code count} names, and the number of the others. Reads no further names. */
    public static String firstOf(Stream<String> names, int count) {
        return names.limit(MAX_NAMED).collect(Collectors.joining(", "))
                + (count > MAX_NAMED ? String.format(Locale.ROOT, " and %,d more", count - MAX_NAMED) : "");
    }
}
