/**
 * Keeps a resent request from being executed twice; see "Resent requests" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code Resends}. {@code RecordedReplies} recognizes the changes that have a reply record, and
 * {@code UnrecordedOperations} the exchanges and appends of chunks that lack one. Both get their changes from
 * {@code ChangeHistory}, which follows the changelog before the takeover.
 *
 * <p><b>A lookup does not prove that a mount has no removal to resend.</b> The proxy delays a lookup that would show a
 * removed name again, and does not take it for a receipt. {@code stat} can send a lookup while a removal of the same
 * name is waiting to be resent, and {@code libmfsio} does not lock directories at all.
 *
 * <p><b>An ambiguous request never gets its recorded reply.</b> A false success could give a lock two holders, or skip
 * an exchange. An acknowledgement by TCP does not end the ambiguity, because a mount discards its unread replies when
 * it reconnects.
 *
 * <p><b>A request without a reply record is executed again, as in plain MooseFS.</b> The changelog does not name the
 * sender of a change, so a rule that relies on it alone also fails new requests of other mounts. Without a standby in
 * sync, replies leave before their entries, so such a rule would seldom help. The price is that a resent removal
 * without a record can remove another client's new file, for example with {@code libmfsio}.
 *
 * <p><b>If acknowledged entries may be lost, all reply records are ignored,</b> because a lost entry may have reversed
 * a recorded change.
 *
 * <p>The lookup that precedes a change does not identify a request that a program can send twice in a row:
 *
 * <ul>
 *   <li>An exchange of two names ({@code RENAME_EXCHANGE}) or {@code mfsappendchunks} fails with {@code EIO} if it
 *       equals the record of its thread.
 *   <li>{@code mfsmakesnapshot} calls {@code statfs} first, so the proxy treats that request as the lookup. A snapshot
 *       with {@code -o}, or into existing directories, is executed again.
 *   <li>MooseFS 4's {@code libmfsio} has no kernel, so its requests get no records.
 * </ul>
 */
package org.mfsha.moosefs.recovery.resends;
