/**
 * Protects the metadata against operator mistakes and undetected corruption, which replication alone does not. This
 * package only groups its subpackages:
 *
 * <ul>
 *   <li>{@link org.mfsha.agent.backup.archive}: archives checkpoints and changelog entries.
 *   <li>{@link org.mfsha.agent.backup.verify}: verifies that a standby's replica matches the leader's metadata.
 * </ul>
 */
package org.mfsha.agent.backup;
