package org.mfsha.lab.watch;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.mfsha.lab.Lab;

/**
 * Parses the output of tcpdump ({@code -tt -e -q -n}) incrementally to determine which hosts served, and in which
 * order. Not thread-safe.
 *
 * <p>A host that sends data counts as serving only if it has received data since another host started to serve. This
 * excludes delayed replies, which do not indicate a second master: the kernel of an isolated host queues segments until
 * it has resolved the MAC address again (arp_queue) and retransmits others, long after its mfsmaster has stopped.
 */
final class CaptureParser {
    private static final int HARDWARE_ADDRESS_LENGTH = 17;

    /** Number of fields in a line: TIME FROM > TO, IPv4, length N: SOURCE > DESTINATION: tcp BYTES. */
    private static final int FIELD_COUNT = 11;

    private static final int FROM = 1;
    private static final int TO = 3;
    private static final int DESTINATION = 9;
    private static final int MAX_READ_BYTES = 64 << 20;

    private final Path capture;
    private final Map<String, String> hostByHardwareAddress;
    private final List<String> served = new ArrayList<>();
    private final Set<String> requestReceivers = new HashSet<>();
    private long position;

    CaptureParser(Path capture, Map<String, String> hostByHardwareAddress) {
        this.capture = capture;
        this.hostByHardwareAddress = hostByHardwareAddress;
    }

    /** Returns the hosts that have served so far, in order and without consecutive duplicates. */
    List<String> served() throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(capture.toFile(), "r")) {
            while (position < file.length()) {
                byte[] bytes = new byte[(int) Math.min(MAX_READ_BYTES, file.length() - position)];
                file.seek(position);
                file.readFully(bytes);
                int completeBytes = lastLineEnd(bytes);
                if (completeBytes == 0) {
                    break;
                }
                position += completeBytes;
                new String(bytes, 0, completeBytes, StandardCharsets.ISO_8859_1)
                        .lines()
                        .forEach(this::parseLine);
            }
        }
        return List.copyOf(served);
    }

    private static int lastLineEnd(byte[] bytes) {
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        return end;
    }

    private void parseLine(String line) {
        String[] fields = line.split(" ", FIELD_COUNT);
        if (fields.length < FIELD_COUNT
                || fields[FROM].length() != HARDWARE_ADDRESS_LENGTH
                || line.endsWith(" tcp 0")) {
            return;
        }
        if (fields[DESTINATION].startsWith(Lab.VIRTUAL_IP + ".")) {
            requestReceivers.add(fields[TO].substring(0, HARDWARE_ADDRESS_LENGTH));
        } else if (requestReceivers.contains(fields[FROM])) {
            String host = hostByHardwareAddress.getOrDefault(fields[FROM], fields[FROM]);
            if (served.isEmpty() || !served.getLast().equals(host)) {
                served.add(host);
                requestReceivers.retainAll(Set.of(fields[FROM]));
            }
        }
    }
}
