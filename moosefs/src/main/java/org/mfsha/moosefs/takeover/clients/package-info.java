/**
 * Tracks the clients of the previous master: their sessions, open files and latest changes. The recovery proxy receives
 * the result as {@code InheritedState}. The changelog does not name the sender of a change, so {@code ChangeHistory}
 * joins it with the {@code ReplyRecords} of the interposer.
 *
 * <p><b>A takeover presumes opens, so that most opens need not wait.</b> Letting every open for reading pass would also
 * speed up random access. However, the new master would then not know some open files for a minute, because a mount
 * does not list them when it reconnects. The recovery proxy would have to stay for that minute, and to delay every
 * removal that can purge a file. The presumption needs no proxy, and also covers a mount that returns late.
 */
package org.mfsha.moosefs.takeover.clients;
