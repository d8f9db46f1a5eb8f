/**
 * Epochs, lineages and log positions, which identify the history that a node's metadata belongs to.
 *
 * <p>Every leadership has an epoch. A changelog entry is identified by its metadata version and the epoch of the leader
 * that wrote it. Successive epochs form a {@link org.mfsha.core.history.Lineage}, which determines whether a node's log
 * is a prefix of the leader's or has diverged.
 */
package org.mfsha.core.history;
