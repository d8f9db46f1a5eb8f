package org.mfsha.lab.load;

/**
 * Describes a result of a {@link ModelWorkload} or of {@link MixedJobs} that differs from its model. Any change since
 * the previous verification may be the cause, so the two times of the anomaly span that interval.
 */
public record Finding(Kind kind, Anomaly anomaly) {
    /** The kinds of findings. Those that plain MooseFS has too are only counted (docs/internals/testing.md). */
    public enum Kind {
        /** A mount returned wrong data or a wrong size for a file that only it has changed, or for its snapshot. */
        WRONG_READS(true),
        /** SQLite found its database damaged, or returned other rows than those of the acknowledged transactions. */
        WRONG_DATABASES(true),
        /** The same for a database that two mounts share, on any mount. One stale read under its locks suffices. */
        WRONG_SHARED_DATABASES(true),
        /** A new mount showed a wrong file, snapshot or database. */
        WRONG_STORED_FILES(true),
        /** The lock on a shared file was refused, although its last holder had released it. */
        STALE_LOCKS(true),
        /** A read of a shared file was wrong, and became correct when it was repeated. */
        CORRECTED_SHARED_READS(false),
        /** A read of a shared file with a fixed length stayed wrong. The mount has missed an invalidation. */
        LASTING_SHARED_READS(true),
        /** A read of a shared file with truncations and snapshots stayed wrong (docs/reference/moosefs-defects.md). */
        LASTING_RESIZED_READS(false),
        /** An append left a run of zeros before its data (docs/reference/moosefs-defects.md). */
        APPEND_GAPS(false);

        private final boolean isViolation;

        Kind(boolean isViolation) {
            this.isViolation = isViolation;
        }

        /** Returns whether plain MooseFS is free of such findings while its mounts stay connected. */
        public boolean isViolation() {
            return isViolation;
        }
    }

    @Override
    public String toString() {
        return anomaly.toString();
    }
}
