package org.mfsha.lab.load;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.mfsha.lab.load.FileOperation.Kind;

/**
 * Passes files from one mount to another, always under the same names. The producer creates a file and a directory.
 * The consumer reads the file, and 0.3 s later renames it and removes the directory.
 */
final class InboxLoad extends Load {
    private static final Duration INTERVAL = Duration.ofMillis(300);
    private static final int FILE_BYTES = 4096;
    private static final int FILES_KEPT = 50;

    private final OperationRunner consumer;
    private final String directory;
    private final Deque<String> consumed = new ArrayDeque<>();
    private int files;
    private String inbox = "";

    /** Whether the inbox is full. False at the start, and after a failure. */
    private boolean delivered;

    InboxLoad(Path producer, Path consumer, String directory, LoadBarrier barrier, Consumer<Completion> observer) {
        super(producer, barrier, observer);
        this.consumer = new OperationRunner(consumer, ledger());
        this.directory = directory;
        startWorker("inbox", INTERVAL, this::iterate);
    }

    private void iterate() {
        files++;
        if (!delivered || !consume()) {
            inbox = directory + "/inbox" + files; // A failure leaves the names in the old inbox in an unknown state.
            mkdir(inbox);
        }
        FileContent content = new FileContent(files, FILE_BYTES, 1);
        String file = inbox + "/data.csv";
        delivered = mkdir(inbox + "/output")
                && create(inbox + "/output/part")
                && create(file)
                && write(file, content)
                && read(consumer, file, content);
    }

    private boolean consume() {
        String file = inbox + "/data.csv";
        String target = directory + "/done" + files;
        if (!consumer.run(
                FileOperation.rename(file, target),
                () -> Files.move(consumer.resolve(file), consumer.resolve(target), StandardCopyOption.ATOMIC_MOVE))) {
            return false;
        }
        consumed.addLast(target);
        if (consumed.size() > FILES_KEPT) {
            remove(Kind.UNLINK, consumed.removeFirst());
        }
        return List.of(
                        FileOperation.on(Kind.UNLINK, inbox + "/output/part"),
                        FileOperation.on(Kind.RMDIR, inbox + "/output"))
                .stream()
                .allMatch(removal -> consumer.run(removal, () -> Files.delete(consumer.resolve(removal.path()))));
    }
}
