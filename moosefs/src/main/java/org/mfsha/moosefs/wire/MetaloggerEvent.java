package org.mfsha.moosefs.wire;

import org.mfsha.moosefs.files.ChangelogEntry;

/** An event received on a metalogger connection. Events arrive in the order in which the master queued them. */
public sealed interface MetaloggerEvent {
    /**
     * A changelog entry. Successive entries have consecutive versions. MooseFS escapes everything except plain ASCII
     * (changelog.c, changelog_escape_name).
     */
    record NewEntry(ChangelogEntry entry) implements MetaloggerEvent {}

    /** The master has started a new changelog file because it is about to save its metadata. */
    record Rotate() implements MetaloggerEvent {}

    /** The reply to {@link MetaloggerClient#barrier()}: all entries queued before it have been received. */
    record Barrier(long id) implements MetaloggerEvent {}
}
