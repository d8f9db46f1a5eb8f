/**
 * Reads and writes MooseFS's metadata on disk: checkpoints, changelogs, and replica directories that combine the two.
 *
 * <p>A checkpoint ({@link org.mfsha.moosefs.files.MetadataFile}) contains the complete metadata at one version. A
 * changelog is a text file with one consecutively numbered entry ({@link org.mfsha.moosefs.files.ChangelogEntry}) per
 * line. An entry is parsed only where its meaning is needed ({@link org.mfsha.moosefs.files.ParsedEntry}).
 * {@link org.mfsha.moosefs.files.ChangelogFile} is a changelog that mfsha writes itself, in complete lines only.
 * {@link org.mfsha.moosefs.files.ReplicaDirAssembler} builds a replica from any data directory of a master or
 * metalogger, without modifying the source. A replica contains exactly {@code metadata.mfs.back} and
 * {@code changelog.0.mfs}, which {@code mfsmaster -a} restores. This module and the agent write all files through
 * {@link org.mfsha.moosefs.files.DurableFile}.
 *
 * <p>A new installation has no checkpoint yet, only the 8-byte placeholder {@code MFSM NEW} ({@code metadata.mfs.empty}
 * in the MooseFS package). Given this placeholder as {@code metadata.mfs}, and a changelog whose entry 1 is
 * {@code SETMETAID} with the new installation's id, an unmodified {@code mfsmaster restore} produces a complete
 * {@code metadata.mfs} of version 2 (metadata.c).
 *
 * <p>A replica with an empty changelog needs special care. {@code mfsmaster -a} opens every changelog three times, in
 * directory order (metadata.c, meta_loadall; changelog.c, changelog_findfirstversion and changelog_findlastversion;
 * merger.c, merger_start):
 *
 * <ol>
 *   <li>With {@code open}, to read 50 bytes at offset 0. They must start with digits and a colon.
 *   <li>With {@code open}, to find the last version by reading up to 32 KiB at a time from the end. A file that is
 *       empty, or whose last version is below the checkpoint's, is skipped, and the master starts serving immediately.
 *   <li>With {@code fopen}, to replay the file line by line. The first line is read before that of any other file.
 * </ol>
 *
 * <p>A placeholder line with the checkpoint's version passes the first two checks, but must be removed before the third
 * pass reads it. mfsmaster treats a second line with the same version as garbage, stops reading the file without an
 * error, and starts serving.
 *
 * <p>Checkpoints and changelogs may be many gigabytes in size, so this package never loads a whole file into memory.
 * The description is based on MooseFS 3.0.117 and also holds for 4.57.5 and 4.59.2: mfsmaster/metadata.c, changelog.c,
 * merger.c, restore.c.
 */
package org.mfsha.moosefs.files;
