package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Lab;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Takes batches of files through a retention policy. As a batch ages, its storage class changes twice, and its files go
 * to the trash. Half of them are restored and the others are purged, before the batch is removed.
 */
final class RetentionLoad extends Load {
    private static final Duration INTERVAL = Duration.ofMillis(1500);
    private static final int FILES_PER_BATCH = 6;
    private static final int FILE_BYTES = 4096;
    private static final int BATCHES_KEPT = 12;
    private static final String ERASURE_CLASS = "erasure";

    /** mfsmaster converts to 4+1 parts only if it has a spare chunkserver (chunks.c, 4.59.2). */
    private static final int ERASURE_CODING_CHUNKSERVERS = 6;

    /** The trash has this many subdirectories, selected by the inode number (TRASH_BUCKETS in MFSCommunication.h). */
    private static final int TRASH_BUCKETS = 4096;

    private final ClientTools tools;
    private final Path trash;
    private final String directory;
    private final List<String> classes = new ArrayList<>();
    private int batches;

    /** @param mount a mount on client1 */
    RetentionLoad(Lab lab, Path mount, String directory, LoadBarrier barrier, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        super(mount, barrier, observer);
        this.tools = new ClientTools(lab.host("client1"));
        this.trash = lab.mountTemporarily("client1", "-m").path().resolve("trash");
        this.directory = directory;
        int chunkservers = lab.chunkserverHosts().size();
        for (int copies = 1; copies <= Math.min(3, chunkservers); copies++) {
            addClass("keep" + copies, "-K", copies + "*");
        }
        if (chunkservers >= ERASURE_CODING_CHUNKSERVERS
                && tools.client().moosefs().version().major() >= 4) {
            addClass(ERASURE_CLASS, "-K", "2*", "-A", "@4+1");
        }
        startWorker("retention", INTERVAL, this::iterate);
    }

    private void addClass(String name, String... options) throws IOException, InterruptedException {
        tools.createStorageClass(name, options);
        classes.add(name);
    }

    private void iterate() {
        int newest = batches++;
        mkdir(batch(newest));
        for (int file = 0; file < FILES_PER_BATCH; file++) {
            if (create(path(newest, file))) {
                write(path(newest, file), content(newest, file));
            }
        }
        setClass(newest - 1, newest);
        setClass(newest - BATCHES_KEPT / 2, newest / classes.size());
        int trashed = newest - BATCHES_KEPT / 2 - 2;
        for (int file = 0; trashed >= 0 && file < FILES_PER_BATCH; file++) {
            passThroughTrash(path(trashed, file), content(trashed, file), file % 2 == 0);
        }
        if (newest >= BATCHES_KEPT) {
            removeBatch(batch(newest - BATCHES_KEPT));
        }
    }

    private void setClass(int batch, int choice) {
        if (batch >= 0) {
            String path = runner().resolve(batch(batch)).toString();
            String name = classes.get(choice % classes.size());
            runner().run(FileOperation.on(Kind.SET_CLASS, batch(batch)), () -> {
                tools.run("mfssetsclass", "-r", name, path);
                if (name.equals(ERASURE_CLASS)) {
                    tools.run("mfssetarchive", path); // Only archived chunks are converted.
                }
            });
        }
    }

    private void passThroughTrash(String path, FileContent content, boolean restore) {
        List<Long> inode = new ArrayList<>();
        if (ledger().isIndeterminate(path)
                || !runner().run(
                                FileOperation.on(Kind.READ, path),
                                () -> inode.add((Long) Files.getAttribute(runner().resolve(path), "unix:ino")))
                || !remove(Kind.UNLINK, path)) {
            return;
        }
        // mfsmount reads only the inode number from the name (mfs_meta_name_to_inode in mfs_meta_fuse.c, 4.59.2).
        Path entry = trash.resolve("%03X/%08X|file".formatted(inode.getFirst() % TRASH_BUCKETS, inode.getFirst()));
        if (restore) {
            Path target = entry.resolveSibling("undel").resolve(entry.getFileName());
            runner().run(
                            FileOperation.content(Kind.UNDELETE, path, content),
                            () -> Files.move(entry, target, StandardCopyOption.ATOMIC_MOVE));
        } else {
            runner().run(FileOperation.on(Kind.PURGE, path), () -> Files.delete(entry));
        }
    }

    /** Lists the directory like {@code rm -r}, because failed or lost operations may have left other files. */
    private void removeBatch(String batch) {
        List<String> files = new ArrayList<>();
        boolean listed = runner().run(FileOperation.on(Kind.READ, batch), () -> {
            try (Stream<Path> entries = Files.list(runner().resolve(batch))) {
                entries.forEach(entry -> files.add(batch + "/" + entry.getFileName()));
            }
        });
        if (listed && files.stream().allMatch(file -> remove(Kind.UNLINK, file))) {
            remove(Kind.RMDIR, batch);
        }
    }

    private String batch(int number) {
        return directory + "/batch" + number;
    }

    private String path(int batch, int file) {
        return batch(batch) + "/f" + file;
    }

    private static FileContent content(int batch, int file) {
        return new FileContent((long) batch * FILES_PER_BATCH + file, FILE_BYTES, 1);
    }
}
