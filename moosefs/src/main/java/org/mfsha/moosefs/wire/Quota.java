package org.mfsha.moosefs.wire;

/**
 * The quota of a directory (filesystem.c, fs_quotacontrol; 3.0.117 and 4.59.2).
 *
 * @param flags has a bit for each limit that is set
 * @param graceSeconds how long a soft limit may be exceeded
 */
public record Quota(int flags, long graceSeconds, Limits soft, Limits hard) {
    /** A number of inodes, and three sizes in bytes. */
    public record Limits(long inodes, long length, long size, long realSize) {}
}
