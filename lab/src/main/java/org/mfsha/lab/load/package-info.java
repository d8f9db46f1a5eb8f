/**
 * Generates client load and verifies that the file system preserves every operation that it has acknowledged.
 *
 * <p>{@code MetadataLoad} and {@code DataLoad} access mount points like ordinary applications. They record each
 * operation in a {@link org.mfsha.lab.load.Ledger}, with its monotonic start and end times. The ledger provides the
 * statistics (longest stall, slowest operation, errors) and the expected state of the file system. {@code LoadVerifier}
 * compares the expected state with what another mount shows.
 *
 * <p>{@code AppendLoad} appends lines with {@code O_APPEND} from one and from two mounts. {@code AppendedFile} compares
 * them with the content that a new mount reads.
 *
 * <p>A chaos run adds the other work of a site. {@code ImageLoad} changes files under rotating snapshots, and compares
 * both with their {@code ImageHistory}. {@code InboxLoad} passes names between mounts, {@code RetentionLoad} uses
 * storage classes and the trash, and {@code UnrelatedLoad} shows whether a whole mount is blocked.
 * {@code CounterLoad} shows whether a mount reads old data from its cache under a lock.
 *
 * <p>{@link org.mfsha.lab.load.MixedJobs} runs logs, counters and images on the same mounts as a
 * {@code SharedDatabaseLoad} and a {@code RewriteLoad}. It shows whether a delay of one job gives another wrong data.
 *
 * <p>A {@link org.mfsha.lab.load.ModelWorkload} looks for defects that are not yet known. Its {@code ModelLoad}
 * runs one thread for each {@code Subject}: an {@code FsxFile} with its {@code FileModel}, or an
 * {@code SqliteDatabase}. Each result that differs from the model is a {@link org.mfsha.lab.load.Finding}.
 *
 * <p>Repeated operations: if the master fails after executing a request but before its reply arrives, mfsmount resends
 * the request to the next master (mfsclient/mastercomm.c, 3.0.117). A non-idempotent operation then reports EEXIST or
 * ENOENT although it succeeded. The loads can detect this case because they use unique names. If the operation has
 * taken effect and lasted long enough to have spanned a takeover, it counts as {@code repeated}. Otherwise it is an
 * error or a loss. The checks permit no repeated operation in a takeover by a synchronous standby, which has the
 * original replies.
 */
package org.mfsha.lab.load;
