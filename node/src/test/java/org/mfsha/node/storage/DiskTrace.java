package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/**
 * The writes and fsyncs of an action, as the JDK's flight recorder has observed them.
 *
 * @param synced the files and directories that were fsynced, in order
 * @param unsynced the files that were written and not fsynced afterwards
 */
public record DiskTrace(List<Path> synced, Set<Path> unsynced) {
    private static final String WRITE = "jdk.FileWrite";
    private static final String FSYNC = "jdk.FileForce";

    /** The code to observe. */
    public interface Action {
        void run() throws Exception;
    }

    /** Runs an action, and returns what any thread of this process did meanwhile. */
    public static DiskTrace of(Action action) throws Exception {
        Path file = Files.createTempFile("mfsha-trace", ".jfr");
        try (var recording = new Recording()) {
            recording.enable(WRITE).withoutThreshold().with("throttle", "off");
            recording.enable(FSYNC).withoutThreshold();
            recording.start();
            action.run();
            recording.stop();
            recording.dump(file);
            return read(file);
        } finally {
            Files.delete(file);
        }
    }

    private static DiskTrace read(Path file) throws IOException {
        List<RecordedEvent> events = RecordingFile.readAllEvents(file).stream()
                .filter(event -> event.hasField("path") && event.getString("path") != null)
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .toList();
        Set<Path> unsynced = new HashSet<>();
        for (RecordedEvent event : events) {
            if (isFsync(event)) {
                unsynced.remove(pathOf(event));
            } else {
                unsynced.add(pathOf(event));
            }
        }
        return new DiskTrace(
                events.stream()
                        .filter(DiskTrace::isFsync)
                        .map(DiskTrace::pathOf)
                        .toList(),
                unsynced);
    }

    private static boolean isFsync(RecordedEvent event) {
        return event.getEventType().getName().equals(FSYNC);
    }

    private static Path pathOf(RecordedEvent event) {
        return Path.of(event.getString("path")).normalize();
    }
}
