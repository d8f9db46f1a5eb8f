package org.mfsha.agent.network.transport;

import java.net.InetAddress;
import org.mfsha.agent.network.crypto.DropReason;

/**
 * A source address whose traffic this node has rejected, and which an operator should investigate.
 *
 * @param source the source address of the datagrams or connections
 * @param reason the reason for the latest rejection; {@link DropReason#UNDECRYPTABLE} if the source does not have the
 *     cluster key
 * @param count the number of rejections since the agent started
 * @param lastNanos the {@link System#nanoTime} of the latest rejection
 */
public record RejectedPeer(InetAddress source, DropReason reason, long count, long lastNanos) {}
