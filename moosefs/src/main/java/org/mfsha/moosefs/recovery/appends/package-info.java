/**
 * Keeps appends from overwriting each other; see "Appends" in docs/internals/recovery.md.
 *
 * <p>A mount asks the master to reserve the offset of each append, and writes the data later. Reservations are not in
 * the changelog, so after a crash the new master would reserve the same offsets again. The policy calls
 * {@code Appends}, which has these parts:
 *
 * <ul>
 *   <li>{@code AppendDelay} has the rule that delays a reservation until the file's length covers all earlier ones.
 *   <li>{@code BufferedWrites} tracks the writes that may still carry data from before the takeover.
 *   <li>{@code OvertakenWrites} fails such a write if another mount has appended without waiting for it.
 *   <li>{@code RestoredReservations} hides a side effect of a switchover, which copies the reservations.
 * </ul>
 *
 * <p><b>The interposer reports appends while a mount is absent.</b> Without the reports, the proxy would have to fail a
 * late mount's buffered writes to every shared file, even for programs that lock correctly.
 *
 * <p><b>A switchover reads the append reservations only when it can no longer be cancelled</b>, because each query
 * leaves state in mfsmaster.
 */
package org.mfsha.moosefs.recovery.appends;
