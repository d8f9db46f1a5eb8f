/**
 * The hot standby: a replica of the metadata, an mfsmaster that has loaded it, and the gate that blocks this
 * mfsmaster's read at the end of the changelog.
 *
 * <p>Data flows in one direction. {@link org.mfsha.agent.master.standby.ChangelogStream} receives the leader's
 * changelog entries, and {@link org.mfsha.agent.master.standby.Standby} appends them to {@code changelog.0.mfs} and
 * lets the blocked read continue. To promote the standby, the {@code takeover} package lets that read reach the end of
 * the file.
 */
package org.mfsha.agent.master.standby;
