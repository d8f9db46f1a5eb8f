/**
 * Tracks the clients of the previous master: their sessions, open files and latest changes. The recovery proxy receives
 * the result as {@code InheritedState}. The changelog does not name the sender of a change, so {@code ChangeHistory}
 * joins it with the {@code ReplyRecords} of the interposer.
 */
package org.mfsha.moosefs.takeover.clients;
