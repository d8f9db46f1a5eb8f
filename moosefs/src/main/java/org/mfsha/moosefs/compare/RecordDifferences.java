package org.mfsha.moosefs.compare;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;
import org.mfsha.moosefs.layout.SectionReader;

/**
 * Finds and describes the records that differ in one section. Buffers the records of the differing hash buckets, up to
 * a memory limit.
 */
final class RecordDifferences {
    private static final long MAX_BUFFERED_BYTES = 8 << 20;
    /** Limits memory use: the text form of a record takes several kilobytes. */
    private static final int MAX_DESCRIBED_RECORDS = 3_000;

    private static final int MAX_EXAMPLES = 3;
    private static final int MAX_FIELDS_SHOWN = 6;

    private final Layout layout;
    private final int format;
    private final Map<BufferedRecord, Integer> balance = new HashMap<>();

    /** A copy of a record. Equality is by content. */
    private record BufferedRecord(boolean isHeader, long keyHash, long headerValue, ByteBuffer bytes) {}

    /**
     * The records with one key in each of the two files. These are lists because an inode may have several names in one
     * directory.
     */
    private record Pair(List<List<Fields.Field>> leader, List<List<Fields.Field>> rebuilt) {
        Pair() {
            this(new ArrayList<>(), new ArrayList<>());
        }

        int size() {
            return Math.max(leader.size(), rebuilt.size());
        }
    }

    private RecordDifferences(Layout layout, int format) {
        this.layout = layout;
        this.format = format;
    }

    /** The section in one of the two files. */
    record Side(MetadataFile file, MetadataFile.Section section, SectionDigest digest, Predicate<Fields> ignored) {}

    /**
     * Reads the section of both files again to examine the differing buckets. Returns empty if all differences are
     * permitted.
     */
    static Optional<Divergence> between(Side leader, Side rebuilt, Layout layout) throws IOException {
        BitSet differing = leader.digest().differingFrom(rebuilt.digest());
        BitSet selected = new BitSet();
        long bytes = 0;
        for (int bucket = differing.nextSetBit(0); bucket >= 0; bucket = differing.nextSetBit(bucket + 1)) {
            long more =
                    leader.digest().estimatedBytes(bucket) + rebuilt.digest().estimatedBytes(bucket);
            if (!selected.isEmpty() && bytes + more > MAX_BUFFERED_BYTES) {
                break;
            }
            bytes += more;
            selected.set(bucket);
        }
        var differences = new RecordDifferences(layout, leader.section().format());
        // A single bucket can exceed the limit. It is then read in parts, in each of which equal records cancel out.
        long parts = Math.ceilDiv(bytes, MAX_BUFFERED_BYTES);
        long done = 0;
        while (done < parts && differences.bufferedBytes() < MAX_BUFFERED_BYTES / 2) {
            long part = done++;
            Predicate<Fields> wanted =
                    record -> selected.get(SectionDigest.bucket(record)) && Math.floorMod(record.hash(), parts) == part;
            differences.collect(leader, wanted, 1);
            differences.collect(rebuilt, wanted, -1);
        }
        return differences.toDivergence(done < parts || !selected.equals(differing));
    }

    private long bufferedBytes() {
        return balance.keySet().stream()
                .mapToLong(record -> record.bytes().capacity() + SectionDigest.RECORD_OVERHEAD_BYTES)
                .sum();
    }

    private void collect(Side side, Predicate<Fields> wanted, int weight) throws IOException {
        SectionReader.read(side.file(), side.section(), layout, (record, isHeader) -> {
            if (wanted.test(record) && (isHeader || !side.ignored().test(record))) {
                ByteBuffer bytes = ByteBuffer.wrap(record.copy());
                count(new BufferedRecord(isHeader, record.keyHash(), record.headerValue(), bytes), weight);
            }
            return true;
        });
    }

    /** Adds the weight to the record's balance. A record that occurs in both files cancels out and is dropped. */
    private void count(BufferedRecord record, int weight) {
        int sum = balance.getOrDefault(record, 0) + weight;
        if (sum == 0) {
            balance.remove(record);
        } else {
            balance.put(record, sum);
        }
    }

    private Optional<Divergence> toDivergence(boolean bucketsSkipped) throws IOException {
        boolean truncated = bucketsSkipped || balance.size() > MAX_DESCRIBED_RECORDS;
        Map<String, Pair> pairs = new TreeMap<>(RecordDifferences::compareNumerically);
        // Sort by key hash, so that the limit includes or excludes both versions of a record together.
        List<Map.Entry<BufferedRecord, Integer>> chosen = balance.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> entry.getKey().keyHash()))
                .limit(MAX_DESCRIBED_RECORDS)
                .toList();
        for (Map.Entry<BufferedRecord, Integer> entry : chosen) {
            BufferedRecord record = entry.getKey();
            List<Fields.Field> fields =
                    layout.describe(record.bytes().array(), record.isHeader(), format, record.headerValue());
            String key = record.isHeader() ? "section header" : keyOf(fields);
            for (int i = 0; i < Math.abs(entry.getValue()); i++) {
                Pair pair = pairs.computeIfAbsent(key, _ -> new Pair());
                (entry.getValue() > 0 ? pair.leader() : pair.rebuilt()).add(fields);
            }
        }
        if (layout.allowsExtraRecords()) {
            pairs.values().removeIf(pair -> pair.leader().isEmpty());
        }
        if (pairs.isEmpty() && !truncated) {
            return Optional.empty();
        }
        List<String> examples = pairs.entrySet().stream()
                .limit(MAX_EXAMPLES)
                .map(pair -> describe(pair.getKey(), pair.getValue()))
                .toList();
        int records = pairs.values().stream().mapToInt(Pair::size).sum();
        return Optional.of(new Divergence(layout.section(), Math.max(1, records), truncated, examples));
    }

    private static String keyOf(List<Fields.Field> fields) {
        return fields.stream()
                .filter(Fields.Field::key)
                .map(field -> field.name() + " " + field.value())
                .collect(Collectors.joining(", "));
    }

    private static String describe(String key, Pair pair) {
        if (pair.leader().isEmpty()) {
            return key + " exists only on this node ("
                    + formatFields(pair.rebuilt().getFirst()) + ")";
        }
        if (pair.rebuilt().isEmpty()) {
            return key + " exists only on the leader ("
                    + formatFields(pair.leader().getFirst()) + ")";
        }
        Map<String, String> leader = values(pair.leader().getFirst());
        Map<String, String> local = values(pair.rebuilt().getFirst());
        Set<String> names = new LinkedHashSet<>(leader.keySet());
        names.addAll(local.keySet());
        return names.stream()
                .filter(name -> !Objects.equals(leader.get(name), local.get(name)))
                .limit(MAX_FIELDS_SHOWN)
                .map(name -> name + " is " + local.getOrDefault(name, "missing") + " on this node but "
                        + leader.getOrDefault(name, "missing") + " on the leader")
                .collect(Collectors.joining(", ", key + ": ", ""));
    }

    private static String formatFields(List<Fields.Field> fields) {
        return fields.stream()
                .filter(field -> !field.key())
                .limit(MAX_FIELDS_SHOWN)
                .map(field -> field.name() + " " + field.value())
                .collect(Collectors.joining(", "));
    }

    private static Map<String, String> values(List<Fields.Field> fields) {
        return fields.stream()
                .collect(Collectors.toMap(
                        Fields.Field::name, Fields.Field::value, (first, _) -> first, LinkedHashMap::new));
    }

    /** Orders by length first, so that "inode 9" precedes "inode 10". */
    private static int compareNumerically(String one, String other) {
        int byLength = Integer.compare(one.length(), other.length());
        return byLength != 0 ? byLength : one.compareTo(other);
    }
}
