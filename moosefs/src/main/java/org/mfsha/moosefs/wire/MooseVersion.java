package org.mfsha.moosefs.wire;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A MooseFS version, encoded on the wire as {@code major:16 middle:8 minor:8}; from 2.0 on, the last byte is twice
 * the minor number. The natural order is the release order.
 */
public record MooseVersion(int major, int middle, int minor) implements Comparable<MooseVersion> {
    /**
     * From this version on, masters also report four-part chunks and two addresses per chunkserver, which inserts
     * fields in the middle of some replies (MFSCommunication.h, 4.59.2: MATOCL_INFO, MATOCL_CSERV_LIST).
     */
    private static final MooseVersion EXTENDED_REPLIES_SINCE = new MooseVersion(4, 26, 0);

    private static final Pattern VERSION_PATTERN =
            Pattern.compile("(?:^|version: )(\\d{1,3})\\.(\\d{1,2})\\.(\\d{1,2}\\b|1\\d{2}\\b)");

    /** Checks the ranges of the three parts. */
    public MooseVersion {
        if (major < 0 || major > 0xffff || middle < 0 || middle > 0xff || minor < 0 || minor > 0xff) {
            throw new IllegalArgumentException("invalid MooseFS version: " + major + "." + middle + "." + minor);
        }
    }

    /**
     * Parses a bare version number, or the {@code -v} output of a MooseFS program, such as {@code version: 3.0.117-1 ;
     * build: 1341}.
     */
    public static Optional<MooseVersion> parse(String output) {
        Matcher version = VERSION_PATTERN.matcher(output);
        return version.find()
                ? Optional.of(new MooseVersion(part(version, 1), part(version, 2), part(version, 3)))
                : Optional.empty();
    }

    private static int part(Matcher version, int group) {
        return Integer.parseInt(version.group(group));
    }

    /** Returns whether a master of this version uses the longer of the two reply layouts. */
    boolean hasExtendedReplies() {
        return compareTo(EXTENDED_REPLIES_SINCE) >= 0;
    }

    /**
     * Decodes the 32-bit form. From 2.0 on the last byte is twice the minor number, odd in the Pro
     * edition (config.h: VERSMIN).
     */
    public static MooseVersion ofWire(int bits) {
        int major = bits >>> 16;
        int last = bits & 0xff;
        return new MooseVersion(major, (bits >>> 8) & 0xff, major >= 2 ? last >>> 1 : last);
    }

    /**
     * Returns whether a master of this version sends a file's length to its mounts after each append reservation
     * (matoclserv.c, matoclserv_fuse_truncate_common: 3.0.117 does, 4.57.5 does not). It is assumed for the versions
     * in between.
     */
    boolean announcesReservations() {
        return compareTo(new MooseVersion(4, 57, 5)) < 0;
    }

    /** Returns the 32-bit form used by the Community Edition. */
    public int toWire() {
        return (major << 16) | (middle << 8) | ((major >= 2 ? minor << 1 : minor) & 0xff);
    }

    /** Returns whether a requested chunk is registered before the others (matocsserv.c, MATOCS_REGISTER_FIRST). */
    public boolean registersRequestedChunksFirst() {
        return compareTo(new MooseVersion(4, 30, 0)) >= 0;
    }

    @Override
    public int compareTo(MooseVersion other) {
        return Integer.compare(toWire(), other.toWire());
    }

    @Override
    public String toString() {
        return major + "." + middle + "." + minor;
    }
}
