/**
 * Encrypts and authenticates the traffic between agents with one shared secret per cluster, as corosync does.
 *
 * <p>The {@link org.mfsha.node.key.ClusterKey} consists of 32 random bytes, stored in a file on every node.
 * All working keys are derived from it with HKDF-SHA-256 (RFC 5869). Messages are encrypted and authenticated with
 * AES-256-GCM ({@link org.mfsha.agent.network.crypto.Aead}).
 *
 * <p><b>Datagrams.</b> An <em>incarnation</em> is one run of an agent. It has an increasing number and a <em>salt</em>
 * of 16 random bytes. {@link org.mfsha.agent.network.crypto.DatagramEncryptor} writes an unencrypted header (magic,
 * version, sender, incarnation, salt, echo, counter), followed by the encrypted payload. The header and the receiver's
 * name are authenticated. Each key is derived from the sender, the receiver, and the sender's incarnation number and
 * salt, so it covers one direction during one incarnation. The counter is the nonce. A nonce therefore never repeats
 * under a key, even if an incarnation number is reused.
 *
 * <p><b>Replay protection.</b> {@link org.mfsha.agent.network.crypto.DatagramDecryptor} accepts a datagram only once
 * (sliding window), only from the sender's latest incarnation, and only if its echo field equals the salt of the
 * receiver's <em>current</em> incarnation. The echo prevents replays against a node that has restarted and lost its
 * replay window. A sender learns the salt from any authentic datagram of the receiver. Until then its messages are not
 * delivered, which costs one round trip after a restart. {@link org.mfsha.agent.network.crypto.RateLimiter} rate-limits
 * datagrams from unknown incarnations.
 *
 * <p><b>Limitations.</b> There is no forward secrecy: an attacker who obtains the key file can decrypt recorded
 * traffic. There is no per-node identity: any node can impersonate any other.
 *
 * <p><b>During a key rotation, a node chooses the key for each peer.</b> The usual steps (add, switch, remove) split
 * the cluster if one node skips one. The agents do not distribute the new key, because an attacker with the old key
 * could read it.
 *
 * <p><b>The format of the encryption is independent of the messages.</b> An agent can therefore recognize and report a
 * node whose release has incompatible messages.
 */
package org.mfsha.agent.network.crypto;
