/**
 * Keeps mounts from reading old data; see "Cache invalidations" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code Caches}. {@code MissedInvalidations} lists the recently changed chunks, and a
 * {@code CacheRefresh} makes their invalidations for one mount. All invalidations pass through that mount's
 * {@code MountCache}, which combines its {@code BlockedPages} with its {@code InvalidationQueue}.
 * {@code BlockedReaders} delays the changes whose invalidations a mount could not apply.
 *
 * <p><b>A late mount's caches are invalidated completely.</b> A list of all changes during its absence would have no
 * bound. A file's modification time is no evidence, because clients set it.
 */
package org.mfsha.moosefs.recovery.caches;
