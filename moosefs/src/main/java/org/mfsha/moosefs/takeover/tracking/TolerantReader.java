package org.mfsha.moosefs.takeover.tracking;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;
import org.mfsha.moosefs.layout.SectionReader;

/**
 * Reads the sections of a checkpoint while tolerating unknown layouts, because mfsmaster may be newer than mfsha.
 * Collects the names of unrecognized sections and changelog operations. Not thread-safe, except for
 * {@link #unrecognized}.
 */
public final class TolerantReader {
    /** The names are only displayed, so a few are sufficient. */
    private static final int MAX_NAMES = 10;

    private volatile SortedSet<String> names = Collections.emptySortedSet();

    /** Receives the records of a section in order, without the section header. */
    public interface Visitor {
        /** Processes a record. Its fields are valid only during the call. */
        void record(Fields record) throws IOException;
    }

    /** Reads all records of a section; see {@link #read(MetadataFile, String, SectionReader.Visitor)}. */
    public boolean read(MetadataFile checkpoint, String name, Visitor visitor) throws IOException {
        return read(checkpoint, name, (record, isHeader) -> {
            if (!isHeader) {
                visitor.record(record);
            }
            return true;
        });
    }

    /**
     * Reads a section. A missing section is treated as empty.
     *
     * @return whether the section could be parsed; if not, the caller must discard what the visitor has received
     */
    public boolean read(MetadataFile checkpoint, String name, SectionReader.Visitor visitor) throws IOException {
        Optional<MetadataFile.Section> section = checkpoint.section(name);
        if (section.isEmpty()) {
            return true;
        }
        Optional<Layout> layout = Layout.of(section.get());
        if (layout.isPresent()) {
            try {
                SectionReader.read(checkpoint, section.get(), layout.get(), visitor);
                return true;
            } catch (MetadataException _) {
                // Only mfsmaster decides whether the file is corrupt. Report the section like one with an unknown
                // layout.
            }
        }
        add("section " + name + " " + section.get().layout());
        return false;
    }

    /** Records the operation of an unrecognized changelog entry. */
    public void recordUnrecognized(ChangelogEntry entry) {
        add("changelog operation " + entry.operationName().orElse("without a name"));
    }

    private void add(String name) {
        if (names.size() < MAX_NAMES && !names.contains(name)) {
            SortedSet<String> extended = new TreeSet<>(names);
            extended.add(name);
            names = extended;
        }
    }

    /** Returns the unrecognized sections and operations without duplicates. Thread-safe. */
    public List<String> unrecognized() {
        return List.copyOf(names);
    }
}
