package org.mfsha.moosefs.undelete;

/** The planned or actual result for one entry. Its name is part of the command's JSON output. */
public enum Outcome {
    FROM_TRASH(false, "from the trash"),
    FROM_ARCHIVE(false, "from the archive"),
    HARD_LINK(false, "as a further name of a file"),
    PRESENT(false, "exists already, and stays as it is"),
    MOVED(false, "was renamed, not removed"),
    NAME_IN_USE(true, "its name is in use; rename what is there, or use --to"),
    MORE_ACCESSIBLE(true, "the directory or the file still exists, and admits more users than before; restrict it"),
    PURGED(true, "its contents are no longer in the trash"),
    NO_TRASH(true, "its trash time was 0, so its contents were deleted at once"),
    ARRIVED_LATE(true, "it was moved here while the removal ran; undelete this path by itself"),
    REFUSED(true, "mfsmaster has refused it"),
    INCOMPLETE(true, "it is back, but not exactly as it was");

    private final boolean failure;
    private final String description;

    Outcome(boolean failure, String description) {
        this.failure = failure;
        this.description = description;
    }

    /** Returns whether a removed entry does not come back as it was. */
    public boolean isFailure() {
        return failure;
    }

    /** Returns whether the entry comes back as it was. */
    public boolean isRestored() {
        return this == FROM_TRASH || this == FROM_ARCHIVE || this == HARD_LINK;
    }

    /** Returns a phrase about the entry, for the operator. */
    public String description() {
        return description;
    }
}
