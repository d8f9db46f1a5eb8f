package org.mfsha.lab.load;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Records the lines appended to one file and compares them with the file's content. Does no I/O. Thread-safe.
 *
 * <p>Lines have a fixed length that divides the page size. The kernel may split a write that crosses a page boundary
 * into two FUSE requests ({@code fuse_fill_write_pages}), and mfsmount reserves an offset for each request
 * ({@code mfs_write} in mfs_fuse.c, 4.59.2), so lines of other lengths can be torn by a second writer without any
 * fault.
 */
final class AppendedFile {
    static final int LINE_BYTES = 64;

    /** The length of the prefix that identifies a line: writer and sequence number. */
    private static final int ID_BYTES = 12;

    private static final Pattern ZEROS = Pattern.compile("\0+");

    private final String path;
    private final Map<String, Line> lines = new LinkedHashMap<>();
    private final Set<Integer> reportedHoles = new HashSet<>();
    private final Set<Integer> reportedCorruption = new HashSet<>();
    private long checkedNanos = System.nanoTime();

    /** A line that a writer has passed to write(2), or is about to. Guarded by its file. */
    static final class Line {
        private final int writer;
        private final String text;
        private long writtenNanos;
        private OptionalLong acknowledgedNanos = OptionalLong.empty();
        private boolean counted;
        private boolean reported;

        private Line(int writer, String text) {
            this.writer = writer;
            this.text = text;
        }

        byte[] bytes() {
            return text.getBytes(StandardCharsets.ISO_8859_1);
        }

        private String id() {
            return text.substring(0, ID_BYTES);
        }
    }

    /** The defects and counts that no earlier check has returned. */
    record Report(List<Anomaly> findings, AppendCounts counts) {}

    /** @param path relative to the mount point */
    AppendedFile(String path) {
        this.path = path;
    }

    String path() {
        return path;
    }

    /** Creates the next line of a writer (0 to 9). Until it is acknowledged, it may be present or absent. */
    synchronized Line next(int writer) {
        String id = String.format(Locale.ROOT, "w%d %08d ", writer, lines.size());
        // The filler depends on the file, so data of another file is never accepted.
        String filler =
                String.format(Locale.ROOT, "%08x", (path + id).hashCode()).repeat(LINE_BYTES / 8);
        Line line = new Line(writer, (id + filler).substring(0, LINE_BYTES - 1) + "\n");
        lines.put(id, line);
        return line;
    }

    /** Records that write(2) returned successfully at this time ({@link System#nanoTime()}). */
    synchronized void written(Line line, long nanos) {
        line.writtenNanos = nanos;
    }

    /** Records that fsync(2) or close(2) of the descriptor that these lines were written to succeeded at this time. */
    synchronized void acknowledge(List<Line> written, long nanos) {
        written.forEach(line -> line.acknowledgedNanos = OptionalLong.of(nanos));
    }

    /**
     * Compares the whole content of the file with the lines. No line may be acknowledged between reading and this call.
     */
    synchronized Report check(byte[] bytes) {
        Check check = new Check(new String(bytes, StandardCharsets.ISO_8859_1));
        check.findHoles();
        check.findLines();
        lines.values().forEach(check::checkLine);
        checkedNanos = System.nanoTime();
        return check.report();
    }

    /** The state of one comparison. */
    private final class Check {
        private final String content;
        private final List<Anomaly> findings = new ArrayList<>();
        private final Map<Line, List<Integer>> intactAt = new HashMap<>();
        private final Map<Line, Integer> tornAt = new HashMap<>();
        private final NavigableSet<Integer> zeroedSlots = new TreeSet<>();
        private final Map<Integer, NavigableSet<Integer>> offsetsByWriter = new HashMap<>();
        private final Map<Integer, Integer> lastOffsetByWriter = new HashMap<>();
        private long acknowledged;
        private long lost;
        private long overwritten;
        private long torn;
        private long duplicated;
        private long corrupt;
        private long holes;

        Check(String content) {
            this.content = content;
        }

        void findHoles() {
            for (Matcher hole = ZEROS.matcher(content); hole.find(); ) {
                holes += reportedHoles.add(hole.start()) ? 1 : 0;
            }
        }

        void findLines() {
            for (int offset = 0; offset < content.length(); offset += LINE_BYTES) {
                String slot = content.substring(offset, Math.min(content.length(), offset + LINE_BYTES));
                Line line = lines.get(slot.substring(0, Math.min(slot.length(), ID_BYTES)));
                if (line != null && line.text.equals(slot)) {
                    intactAt.computeIfAbsent(line, _ -> new ArrayList<>()).add(offset);
                    offsetsOf(line.writer).add(offset);
                } else if (line != null) {
                    tornAt.put(line, offset);
                } else if (ZEROS.matcher(slot).matches()) {
                    zeroedSlots.add(offset);
                } else if (reportedCorruption.add(offset)) {
                    corrupt++;
                    findings.add(new Anomaly(operation(), checkedNanos, "corrupt data at offset " + offset));
                }
            }
        }

        /** Must be called in the order in which the lines were written. */
        void checkLine(Line line) {
            List<Integer> offsets = intactAt.getOrDefault(line, List.of());
            if (!offsets.isEmpty()) {
                lastOffsetByWriter.put(line.writer, offsets.getFirst());
            }
            if (line.acknowledgedNanos.isPresent() && !line.counted) {
                line.counted = true;
                acknowledged++;
            }
            if (line.reported) {
                return;
            }
            if (offsets.size() > 1) {
                duplicated++;
                add(line, "is duplicated at offsets " + offsets);
            } else if (offsets.isEmpty() && line.acknowledgedNanos.isPresent()) {
                addAbsent(line);
            }
        }

        /**
         * The offset of an appended line is unknown, but it lies between the adjacent intact lines of the same writer.
         */
        private void addAbsent(Line line) {
            if (tornAt.containsKey(line)) {
                torn++;
                add(line, "is torn at offset " + tornAt.get(line));
                return;
            }
            lost++;
            int from = lastOffsetByWriter.getOrDefault(line.writer, -LINE_BYTES) + LINE_BYTES;
            Integer following = offsetsOf(line.writer).ceiling(from);
            Integer hole = zeroedSlots.ceiling(from);
            if (from >= content.length()) {
                add(line, "is lost: the file ends at offset " + content.length());
            } else if (hole != null && (following == null || hole < following)) {
                add(line, "is lost: there is a hole at offset " + hole);
            } else {
                overwritten++;
                add(line, "is overwritten by another line at or after offset " + from);
            }
        }

        private NavigableSet<Integer> offsetsOf(int writer) {
            return offsetsByWriter.computeIfAbsent(writer, _ -> new TreeSet<>());
        }

        private void add(Line line, String defect) {
            line.reported = true;
            findings.add(new Anomaly(
                    operation(),
                    line.writtenNanos,
                    line.acknowledgedNanos.orElse(line.writtenNanos),
                    "line \"" + line.id().strip() + "\" " + defect));
        }

        private FileOperation operation() {
            return FileOperation.on(FileOperation.Kind.APPEND, path);
        }

        Report report() {
            return new Report(
                    findings, new AppendCounts(acknowledged, lost, overwritten, torn, duplicated, corrupt, holes));
        }
    }
}
