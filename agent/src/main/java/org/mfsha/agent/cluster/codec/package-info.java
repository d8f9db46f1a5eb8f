/**
 * Defines and serializes the messages between agents: the core's election messages, and the status that each node
 * reports to the others. Package {@code cluster.transport} sends them, and {@code cluster.crypto} encrypts them.
 */
package org.mfsha.agent.cluster.codec;
