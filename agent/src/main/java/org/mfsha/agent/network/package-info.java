/**
 * The communication between agents, from the top layer to the bottom: {@code messages} defines the datagrams and
 * {@code requests} the requests, {@code transport} carries both, and {@code crypto} encrypts and authenticates them.
 */
package org.mfsha.agent.network;
