package org.mfsha.moosefs.compare;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;

/**
 * Compares a metadata file that a serving master saved with one that was rebuilt from an older base and
 * the changelog, section by section; see the package's text for what must be the same. Reads each
 * file once, where they differ once more; takes about 20 MiB of memory at most. Thread-safe.
 */
public final class BaseComparison {
    private static final int BLOCK_BYTES = 128 * 1024;

    private final BaseFile leader;
    private final BaseFile rebuilt;
    private final Set<Long> ignoredSessions;

    private BaseComparison(BaseFile leader, BaseFile rebuilt, Set<Long> ignoredSessions) {
        this.ignoredSessions = ignoredSessions;
        this.leader = leader;
        this.rebuilt = rebuilt;
    }

    /**
     * Compares.
     *
     * @param leader what the serving master saved
     * @param rebuilt what was rebuilt to the same version
     * @throws MetadataException when the files cannot be compared: of different versions or installations, or damaged
     */
    public static Comparison of(BaseFile leader, BaseFile rebuilt) throws IOException {
        return of(leader, rebuilt, Set.of());
    }

    /** Like {@link #of(BaseFile, BaseFile)}, but omits the given sessions and their open files. */
    public static Comparison of(BaseFile leader, BaseFile rebuilt, Set<Long> ignoredSessions) throws IOException {
        if (leader.version() != rebuilt.version() || leader.metadataId() != rebuilt.metadataId()) {
            throw new MetadataException(rebuilt.path() + " is version " + rebuilt.version() + " of "
                    + Long.toHexString(rebuilt.metadataId()) + ", " + leader.path() + " is version " + leader.version()
                    + " of " + Long.toHexString(leader.metadataId()) + ": they cannot be compared");
        }
        return new BaseComparison(leader, rebuilt, ignoredSessions).run();
    }

    private Comparison run() throws IOException {
        List<String> compared = new ArrayList<>();
        List<String> leftOut = new ArrayList<>();
        List<Divergence> divergences = new ArrayList<>();
        if (!ignoredSessions.isEmpty()) {
            leftOut.add(ignoredSessions.size() + " closed sessions that only one side has");
        }
        for (BaseFile.Section section : leader.sections()) {
            Optional<BaseFile.Section> twin = rebuilt.section(section.name());
            if (twin.isPresent() && !isComparable(section, twin.get())) {
                leftOut.add(section.name() + " (layout " + section.layout() + ")");
                continue;
            }
            compared.add(section.name());
            if (twin.isPresent()) {
                ofSection(leader, section, rebuilt, twin.get(), ignoredSessions).ifPresent(divergences::add);
            } else {
                divergences.add(oneSided(section, "is only on the leader"));
            }
        }
        for (BaseFile.Section section : rebuilt.sections()) {
            if (leader.section(section.name()).isEmpty()) {
                divergences.add(oneSided(section, "is only here"));
            }
        }
        return new Comparison(leader.version(), compared, leftOut, divergences);
    }

    /** Bytes that are the same need no layout. */
    private boolean isComparable(BaseFile.Section section, BaseFile.Section twin) throws IOException {
        return section.format() == twin.format()
                && (Layout.of(section).isPresent() || sameBytes(leader, section, rebuilt, twin));
    }

    /** Compares one section that both files have in the same layout; empty when it means the same. */
    static Optional<Divergence> ofSection(
            BaseFile leader,
            BaseFile.Section section,
            BaseFile rebuilt,
            BaseFile.Section twin,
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
        SectionDigest other = SectionDigest.of(rebuilt, twin, layout.get(), ignored);
        if (one.differingFrom(other).isEmpty()) {
            return Optional.empty();
        }
        return RecordDifferences.between(
                new RecordDifferences.Side(leader, section, one, ignored),
                new RecordDifferences.Side(rebuilt, twin, other, ignored),
                layout.get());
    }

    private static boolean sameBytes(BaseFile leader, BaseFile.Section section, BaseFile rebuilt, BaseFile.Section twin)
            throws IOException {
        try (InputStream one = leader.open(section);
                InputStream other = rebuilt.open(twin)) {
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

    private static Divergence oneSided(BaseFile.Section section, String where) {
        return new Divergence(section.name(), 1, false, List.of("the whole section " + where));
    }
}
