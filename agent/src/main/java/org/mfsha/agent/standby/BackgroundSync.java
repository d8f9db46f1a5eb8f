package org.mfsha.agent.standby;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.node.workers.Workers;

/**
 * Fsyncs a changelog file in the background, so that a power failure loses only the most recent entries. The kernel
 * would otherwise delay the write-back for 30 seconds. This also shortens the fsync that a takeover waits for.
 *
 * <p>At most one fsync runs at a time, on its own thread because a disk can be slow. Must be called from a single
 * thread.
 */
final class BackgroundSync {
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile Optional<ChangelogFile> failedChangelog = Optional.empty();
    private volatile Optional<Extent> synced = Optional.empty();

    /** The entries of a file before a version. */
    private record Extent(ChangelogFile changelog, long nextVersion) {}

    /**
     * Starts an fsync, unless the previous one is still running or has covered all entries, or a failure of the same
     * file has already been reported.
     *
     * @param onFailure receives the error message if the fsync fails; called at most once per file, on another thread
     * @return the thread that was started, if any
     */
    Optional<Thread> fsync(ChangelogFile changelog, Consumer<String> onFailure) {
        if (failedChangelog.filter(changelog::equals).isEmpty() && busy.compareAndSet(false, true)) {
            return Optional.of(Workers.startVirtual("fsync", () -> runFsync(changelog, onFailure)));
        }
        return Optional.empty();
    }

    private void runFsync(ChangelogFile changelog, Consumer<String> onFailure) {
        try {
            var extent = Optional.of(new Extent(changelog, changelog.nextVersion()));
            // If another thread's fsync has failed, this call throws, so that the failure is reported here too.
            if (!extent.equals(synced) || changelog.hasFsyncFailed()) {
                changelog.force();
                synced = extent;
            }
        } catch (ClosedChannelException _) {
            // The file is no longer in use. The next call syncs its replacement.
        } catch (IOException e) {
            failedChangelog = Optional.of(changelog);
            onFailure.accept(e.getMessage());
        } finally {
            busy.set(false);
        }
    }
}
