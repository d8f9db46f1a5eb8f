/**
 * Manages a node's persistent state: the voter state, the replicas of the metadata, and the lineage of each replica.
 * <pre>
 * DATA_PATH/format              the format number of all of this; see DataFormat
 * DATA_PATH/voter-state         this node's promised and accepted epochs; fsynced before it replies
 * DATA_PATH/election-settings   the election settings that this node last used
 * DATA_PATH/session             the incarnation number of the current agent process
 * DATA_PATH/joined              the number after which this node's incarnations start
 * DATA_PATH/peer-sessions       the highest incarnation number of each other node
 * DATA_PATH/last-boot           shows whether the host went down while the agent was running
 * DATA_PATH/acknowledged        the position before which the cluster may rely on this node's entries
 * DATA_PATH/last-served         when a leader last served, so that the next agent knows the length of the outage
 * DATA_PATH/local-mounts        the sessions of this host's mounts, which are removed after its next boot
 * DATA_PATH/evicted-sessions    the removed sessions, whose mounts are refused if they return
 * DATA_PATH/metaloggers         the metaloggers' connections, which the next leader resets
 * DATA_PATH/last-backup         the last completed run of mfsha backup
 * DATA_PATH/final-position      the end of the log when the agent last shut down as the leader
 * DATA_PATH/final-drain         the evidence of the last planned stop of a leader
 * DATA_PATH/replicas/N/         one directory per replica, never shared with an earlier term as leader:
 *     metadata.mfs.back         a checkpoint
 *     metadata.mfs.synced       a hard link to the latest checkpoint that has been fsynced
 *     changelog.0.mfs           all changelog entries since the checkpoint
 *     changelog_ml.N.mfs        further entries, stored while no mfsmaster had loaded the replica
 *     mfsha.lineage             the epochs that these entries belong to
 * DATA_PATH/leader-log/         the leader's copy of the entries that its mfsmaster writes, by epoch
 * DATA_PATH/archive/            old checkpoints and all entries (package {@code archive})
 * </pre>
 *
 * <p>Checkpoints and changelogs are ordinary MooseFS files. Running {@code mfsmaster -a} in a copy of a replica
 * directory restores the metadata without mfsha.
 *
 * <p>The subpackage {@link org.mfsha.node.storage.progress} measures the progress of tasks that read or write large
 * files.
 */
package org.mfsha.node.storage;
