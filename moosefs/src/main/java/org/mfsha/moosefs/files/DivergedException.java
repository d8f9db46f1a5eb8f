package org.mfsha.moosefs.files;

/** Signals that two changelogs contain different entries for the same version. Such changelogs must never be merged. */
public final class DivergedException extends MetadataException {
    private static final long serialVersionUID = 1L;

    private final long version;

    /** Creates the exception for the first version that differs. */
    public DivergedException(long version, String message) {
        super(message);
        this.version = version;
    }

    /** Returns the first version whose entries differ. */
    public long version() {
        return version;
    }
}
