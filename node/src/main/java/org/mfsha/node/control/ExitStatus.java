package org.mfsha.node.control;

/** Exit statuses of the {@code mfsha} commands, as listed by {@code mfsha --help}. */
public final class ExitStatus {
    public static final int OK = 0;
    /** The command line was valid, but the command failed. */
    public static final int FAILED = 1;
    /** The options or arguments are invalid. */
    public static final int USAGE = 2;
    /** The agent on this host is not reachable. */
    public static final int UNREACHABLE = 3;
    /** The configuration file or the key file is invalid. */
    public static final int CONFIGURATION = 4;
    /** {@code status}: the cluster has no leader. */
    public static final int NO_LEADER = 5;

    /** {@code verify}: the replica differs from the leader's metadata. */
    public static final int DIFFERENT = 6;
    /** {@code verify}: no comparison was possible at this time; the output gives the reason. */
    public static final int NOT_COMPARED = 7;
    /** {@code archive verify}: an archived file is corrupt. */
    public static final int CORRUPT = 8;

    /**
     * {@code doctor}: warnings were found, but no critical problems. {@code backup}: it may not be current.
     * {@code restore --latest}: damage has left only an earlier version.
     */
    public static final int WARNINGS = 9;
    /** {@code doctor}: critical problems were found. */
    public static final int CRITICAL = 10;

    /** {@code run}: this release cannot read the format of DATA_PATH, so a restart would fail too. */
    public static final int UNSUPPORTED_FORMAT = 11;

    private ExitStatus() {}
}
