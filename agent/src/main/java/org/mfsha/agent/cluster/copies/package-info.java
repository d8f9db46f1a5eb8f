/**
 * Keeps chunk copies that have lost writes in a power failure from becoming valid. The decisions are in
 * {@link org.mfsha.moosefs.copies}.
 *
 * <p>Every candidate runs a {@link org.mfsha.agent.cluster.copies.CopyVerifier}, because any of them can be the leader
 * when a chunkserver returns. It watches each chunkserver itself. Only the leader compares and repairs the suspect
 * copies, while {@link org.mfsha.agent.cluster.copies.Admission} holds the chunkserver's registration. The standbys
 * adopt its results before that ends. An agent that starts gets the knowledge of the others, or else reads its own
 * file.
 */
package org.mfsha.agent.cluster.copies;
