package org.mfsha.moosefs.files;

/** Signals that a range of changelog entries is missing. */
public final class GapException extends MetadataException {
    private static final long serialVersionUID = 1L;

    private final long firstMissing;
    private final long nextPresent;

    /** Creates the exception for the gap {@code firstMissing .. nextPresent - 1}. */
    public GapException(long firstMissing, long nextPresent, String location) {
        super("changelog entries " + firstMissing + " to " + (nextPresent - 1) + " are missing before " + location);
        this.firstMissing = firstMissing;
        this.nextPresent = nextPresent;
    }

    /** Returns the first missing version. */
    public long firstMissing() {
        return firstMissing;
    }

    /** Returns the first version after the gap. */
    public long nextPresent() {
        return nextPresent;
    }
}
