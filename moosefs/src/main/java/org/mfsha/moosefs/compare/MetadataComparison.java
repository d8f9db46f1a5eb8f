package org.mfsha.moosefs.compare;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;

/**
 * Compares a metadata file saved by the serving master with one rebuilt from an older checkpoint and the changelog,
 * section by section. The package documentation defines what must be equal.
 *
 * <p>Reads each file once, and a second time where the files differ. Uses at most about 20 MiB of memory. Thread-safe.
 */
public final class MetadataComparison {
    private static final int BLOCK_BYTES = 128 * 1024;

    private final MetadataFile leader;
    private final MetadataFile rebuilt;
    private final Set<Long> ignoredSessions;

    private MetadataComparison(MetadataFile leader, MetadataFile rebuilt, Set<Long> ignoredSessions) {
        this.ignoredSessions = ignoredSessions;
        this.leader = leader;
        this.rebuilt = rebuilt;
    }

    /**
     * Compares two metadata files.
     *
     * @param leader the file that the serving master saved
     * @param rebuilt the file that was rebuilt to the same version
     * @throws MetadataException if the files have different versions, belong to different installations, or are corrupt
     */
    public static ComparisonResult of(MetadataFile leader, MetadataFile rebuilt) throws IOException {
        return of(leader, rebuilt, Set.of());
    }

    /** Like {@link #of(MetadataFile, MetadataFile)}, but omits the given sessions and their open files. */
    public static ComparisonResult of(MetadataFile leader, MetadataFile rebuilt, Set<Long> ignoredSessions)
            throws IOException {
        if (leader.version() != rebuilt.version() || leader.metadataId() != rebuilt.metadataId()) {
            throw new MetadataException("cannot compare " + rebuilt.path() + " (version " + rebuilt.version()
                    + ", metadata id "
                    + Long.toHexString(rebuilt.metadataId()) + ") with " + leader.path() + " (version "
                    + leader.version()
                    + ", metadata id " + Long.toHexString(leader.metadataId()) + "): version and id must match");
        }
        return new MetadataComparison(leader, rebuilt, ignoredSessions).run();
    }

    private ComparisonResult run() throws IOException {
        List<String> compared = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        List<Divergence> divergences = new ArrayList<>();
        if (!ignoredSessions.isEmpty()) {
            skipped.add(ignoredSessions.size() + " closed sessions that exist in only one of the files");
        }
        for (MetadataFile.Section section : leader.sections()) {
            Optional<MetadataFile.Section> counterpart = rebuilt.section(section.name());
            if (counterpart.isPresent() && !isComparable(section, counterpart.get())) {
                skipped.add(section.name() + " (layout " + section.layout() + ")");
                continue;
            }
            compared.add(section.name());
            if (counterpart.isPresent()) {
                compareSection(leader, section, rebuilt, counterpart.get(), ignoredSessions)
                        .ifPresent(divergences::add);
            } else {
                divergences.add(unmatchedSection(section, "exists only on the leader"));
            }
        }
        for (MetadataFile.Section section : rebuilt.sections()) {
            if (leader.section(section.name()).isEmpty()) {
                divergences.add(unmatchedSection(section, "exists only on this node"));
            }
        }
        return new ComparisonResult(leader.version(), compared, skipped, divergences);
    }

    /**
     * Returns whether both sections have the same layout version, and either that layout is known or their bytes are
     * identical.
     */
    private boolean isComparable(MetadataFile.Section section, MetadataFile.Section counterpart) throws IOException {
        return section.format() == counterpart.format()
                && (Layout.of(section).isPresent() || sameBytes(leader, section, rebuilt, counterpart));
    }

    /** Compares a section that has the same layout in both files. Returns empty if the contents are equivalent. */
    static Optional<Divergence> compareSection(
            MetadataFile leader,
            MetadataFile.Section section,
            MetadataFile rebuilt,
            MetadataFile.Section counterpart,
            Set<Long> ignoredSessions)
            throws IOException {
        Optional<Layout> layout = Layout.of(section);
        if (layout.isEmpty()) {
            return Optional.empty();
        }
        Predicate<Fields> ignored = Set.of("SESS", "OPEN").contains(section.name())
                ? record -> ignoredSessions.contains(record.value("session"))
                : _ -> false;
        SectionDigest one = SectionDigest.of(leader, section, layout.get(), ignored);
        SectionDigest other = SectionDigest.of(rebuilt, counterpart, layout.get(), ignored);
        if (one.differingFrom(other).isEmpty()) {
            return Optional.empty();
        }
        return RecordDifferences.between(
                new RecordDifferences.Side(leader, section, one, ignored),
                new RecordDifferences.Side(rebuilt, counterpart, other, ignored),
                layout.get());
    }

    private static boolean sameBytes(
            MetadataFile leader, MetadataFile.Section section, MetadataFile rebuilt, MetadataFile.Section counterpart)
            throws IOException {
        try (InputStream one = leader.open(section);
                InputStream other = rebuilt.open(counterpart)) {
            byte[] block = one.readNBytes(BLOCK_BYTES);
            while (Arrays.equals(block, other.readNBytes(BLOCK_BYTES))) {
                if (block.length == 0) {
                    return true;
                }
                block = one.readNBytes(BLOCK_BYTES);
            }
            return false;
        }
    }

    private static Divergence unmatchedSection(MetadataFile.Section section, String description) {
        return new Divergence(section.name(), 1, false, List.of("the whole section " + description));
    }
}
