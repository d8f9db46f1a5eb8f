/** The secret that the nodes of a cluster share, and its file. {@code agent.network.crypto} describes its use. */
package org.mfsha.node.key;
