/**
 * Holds the state of this node's replica. {@code ReplicaLifecycle} lists the legal transitions, and alone performs
 * them, on the {@code ReplicaThread}.
 */
package org.mfsha.agent.standby.state;
