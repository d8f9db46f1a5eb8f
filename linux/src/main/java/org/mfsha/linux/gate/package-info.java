/**
 * Implements the gate, which keeps a standby's mfsmaster from reaching the end of its changelog.
 *
 * <p>{@code mfsmaster -a} replays its changelog and opens its ports at the end of that file. {@link
 * org.mfsha.linux.gate.PipeGate} makes it read the entries from a named pipe instead, which has no end for as long as a
 * writer has it open. The gate needs no privileges and no optional kernel feature.
 *
 * <p>mfsmaster would ignore a pipe that simply had the name of a changelog. It lists its data directory and opens each
 * changelog twice, to find the first and the last version; only then does it open the relevant files for the replay
 * (metadata.c, meta_loadall; changelog.c; merger.c; 3.0.117 to 4.59.2). The gate therefore offers two symbolic links
 * with changelog names, and replaces their targets while mfsmaster is blocked:
 *
 * <ol>
 *   <li>Both links point to pipes. mfsmaster loads the checkpoint and blocks when it opens one of them; which one
 *       depends on the order of the listing.
 *   <li>The gate replaces that pipe with a small regular file and writes the same content into the pipe. mfsmaster
 *       finds a first and a last version, accepts the link as a changelog, and blocks when it opens the other link.
 *   <li>The gate replaces the regular file with the pipe for the entries, and deletes and closes the other pipe.
 *       mfsmaster ignores the second link, and opens the first one for the replay.
 *   <li>The gate removes both links and starts to copy the real changelog into the pipe.
 * </ol>
 *
 * <p>No step depends on timing, and the data directory does not change while mfsmaster lists it. The real changelog has
 * another name until the last step. The caller must therefore not treat the directory as a valid replica before then.
 *
 * <p>The links lead through a directory descriptor that mfsmaster inherits from its guard. For any other process they
 * are dangling, so an mfsmaster that an operator starts in the directory after a crash cannot block on them. It fails
 * on a third changelog, which is invalid and which the gate empties in step 3. So does a standby that cannot follow the
 * links.
 *
 * <p>A signal does not open the gate: mfsmaster installs its handlers with {@code SA_RESTART} (main.c).
 */
package org.mfsha.linux.gate;
