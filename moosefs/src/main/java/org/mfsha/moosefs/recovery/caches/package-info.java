/**
 * Keeps mounts from reading old data; see "Cache invalidations" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code Caches}. {@code MissedInvalidations} lists the recently changed chunks, and a
 * {@code CacheRefresh} sends the invalidations to one mount.
 */
package org.mfsha.moosefs.recovery.caches;
