/**
 * Networking primitives for managing the virtual IP. {@link org.mfsha.linux.net.ArpSocket} announces the address and
 * detects other owners. {@link org.mfsha.linux.net.TcpConnections} lists the connections to it.
 * {@link org.mfsha.linux.net.TcpTickle} makes a peer notice immediately that its connection is gone.
 * {@link org.mfsha.linux.net.Firewall} temporarily drops packets. All classes operate in the network
 * namespace of the calling thread.
 *
 * <p>The package also contains the data path of synchronous replication. On a standby,
 * {@link org.mfsha.linux.net.ChangelogReceiver} receives changelog entries from the leader's mfsmaster, and
 * {@link org.mfsha.linux.net.AckSender} acknowledges them. On the leader, {@link org.mfsha.linux.net.Interposer}
 * controls the library that holds replies to clients until the acknowledgements arrive. All three wrap C code in
 * {@code native/replication}.
 */
package org.mfsha.linux.net;
