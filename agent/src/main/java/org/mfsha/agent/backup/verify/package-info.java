/**
 * Verifies that a standby's replica matches the leader's metadata.
 *
 * <p>Verification runs once a day and on {@code mfsha verify}. {@link org.mfsha.agent.backup.verify.Verifier} requests
 * a checkpoint from the leader ({@link org.mfsha.node.installation.SaveRequest}) and downloads it. It then rebuilds
 * this node's replica (checkpoint and changelog) to exactly that version with an unmodified {@code mfsmaster restore},
 * which needs no network, and compares the two files section by section
 * ({@link org.mfsha.moosefs.compare.MetadataComparison}). {@link org.mfsha.agent.backup.verify.VerifyService} runs one
 * verification at a time, at the lowest priority, and records the results in
 * {@link org.mfsha.agent.backup.verify.VerificationLog}.
 *
 * <p>A replica that differs is quarantined, and the standby builds a new one from the leader's data. The compared files
 * are retained for diagnosis. Leader election does not depend on verification.
 *
 * <p>MooseFS 3.0.117 saves its metadata only on the hour (metadata.c, meta_dostoreall), and no signal or request
 * triggers a save. With that version, the replica is compared with the leader's latest checkpoint. If there is no
 * suitable checkpoint, the verification is skipped and the reason is reported.
 *
 * <p>Verification is needed because mfsmaster does not detect a corrupted entry or a replay defect. The package
 * {@code org.mfsha.moosefs.compare} lists what may differ. Nodes with different MooseFS versions are not compared.
 *
 * <p><b>A replica that fails verification is not used even as a last resort.</b> It is quarantined with the files
 * archived from it. The leader's metadata is authoritative, because clients have acted on its replies.
 */
package org.mfsha.agent.backup.verify;
