package org.mfsha.moosefs.config;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The racks of an {@code mfstopology.cfg} (topology.c, 3.0.117 to 4.59.2). Immutable. */
public final class Topology {
    private record Entry(AddressRange hosts, String rack) {}

    private final List<Entry> entries;

    private Topology(List<Entry> entries) {
        this.entries = List.copyOf(entries);
    }

    /** Parses the file. Like mfsmaster, it skips an invalid line. */
    public static Topology parse(String text) {
        List<Entry> entries = new ArrayList<>();
        for (String line : text.split("\n", -1)) {
            String[] fields = line.strip().split("[ \t]+", 3);
            if (fields.length < 2 || fields[1].startsWith("#") || (fields.length > 2 && !fields[2].startsWith("#"))) {
                continue;
            }
            try {
                entries.add(new Entry(AddressRange.parse(fields[0]), fields[1]));
            } catch (IllegalArgumentException _) {
                // The line is a comment, or its address is invalid.
            }
        }
        return new Topology(entries);
    }

    /** Returns the rack in the last line that has an IPv4 address; empty if no line has it. */
    public Optional<String> rackOf(InetAddress host) {
        return entries.reversed().stream()
                .filter(entry -> entry.hosts.contains(host))
                .map(Entry::rack)
                .findFirst();
    }
}
