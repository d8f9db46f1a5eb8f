/**
 * Keeps a resent request from being executed twice; see "Resent requests" in docs/internals/recovery.md.
 *
 * <p>The policy calls {@code Resends}. {@code RecordedReplies} recognizes the changes that have a reply record, and
 * {@code UnrecordedOperations} the exchanges and appends of chunks that lack one. Both get their changes from
 * {@code ChangeHistory}, which follows the changelog before the takeover.
 */
package org.mfsha.moosefs.recovery.resends;
