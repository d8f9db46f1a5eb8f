package org.mfsha.lab.intactfiles;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Records the writes to a file with their start and acknowledgement times, and checks the file's content against them.
 * The file consists of units of {@value #UNIT_BYTES} bytes, each of which identifies the write that produced it.
 * Thread-safe.
 */
final class WriteHistory {
    static final int UNIT_BYTES = 16;

    private final List<Write> writes = new ArrayList<>();

    /** A contiguous write. It counts as acknowledged once an fsync that started after it has returned. */
    static final class Write {
        private final int number;
        private final int firstUnit;
        private final int units;
        private final long startNanos = System.nanoTime();
        private volatile long acknowledgedNanos = Long.MAX_VALUE;

        private Write(int number, int firstUnit, int units) {
            this.number = number;
            this.firstUnit = firstUnit;
            this.units = units;
        }

        long offset() {
            return (long) firstUnit * UNIT_BYTES;
        }

        ByteBuffer bytes() {
            ByteBuffer bytes = ByteBuffer.allocate(units * UNIT_BYTES);
            for (int unit = 0; unit < units; unit++) {
                bytes.putLong(number).putLong((long) number * firstUnit + unit);
            }
            return bytes.flip();
        }

        void markAcknowledged() {
            acknowledgedNanos = System.nanoTime();
        }

        private boolean covers(int unit) {
            return unit >= firstUnit && unit < firstUnit + units;
        }

        private boolean matches(int unit, long checkValue) {
            return checkValue == (long) number * firstUnit + unit - firstUnit;
        }

        @Override
        public String toString() {
            return "write " + number;
        }
    }

    /** Records the start of a write. Writes are numbered from 1. */
    synchronized Write startWrite(int firstUnit, int units) {
        Write write = new Write(writes.size() + 1, firstUnit, units);
        writes.add(write);
        return write;
    }

    /** Returns the number of recorded writes. */
    synchronized int size() {
        return writes.size();
    }

    /** Checks the final content of the file and describes the violations. Stops checking units after ten violations. */
    List<String> violations(byte[] content) {
        return violations(content, OptionalLong.empty());
    }

    /**
     * Checks the content of the file and describes the violations.
     *
     * @param capturedNanos the time at which the content was captured, if writing continued afterwards. Only writes
     *     acknowledged before that time must be present
     */
    synchronized List<String> violations(byte[] content, OptionalLong capturedNanos) {
        long until = capturedNanos.orElse(Long.MAX_VALUE - 1);
        ByteBuffer bytes = ByteBuffer.wrap(content);
        List<String> violations = new ArrayList<>();
        for (int unit = 0; unit < content.length / UNIT_BYTES && violations.size() < 10; unit++) {
            long number = bytes.getLong(unit * UNIT_BYTES);
            long checkValue = bytes.getLong(unit * UNIT_BYTES + 8);
            long startNanos = Long.MIN_VALUE;
            long acknowledgedNanos = Long.MIN_VALUE;
            if (number != 0 || checkValue != 0) {
                if (number < 1 || number > writes.size()) {
                    violations.add("unit " + unit + " contains data of write " + number + ", which was never issued");
                    continue;
                }
                Write found = writes.get((int) number - 1);
                if (!found.covers(unit) || !found.matches(unit, checkValue)) {
                    violations.add("unit " + unit + " contains data of " + found + " that belongs at another offset");
                }
                startNanos = found.startNanos;
                acknowledgedNanos = found.acknowledgedNanos;
            }
            long before = acknowledgedNanos == Long.MAX_VALUE ? startNanos : acknowledgedNanos;
            int at = unit;
            writes.stream()
                    .filter(write -> write.covers(at) && write.acknowledgedNanos < until && write.startNanos > before)
                    .findFirst()
                    .ifPresent(write -> violations.add("unit " + at + " contains data of write " + number
                            + ", but the later " + write + " was acknowledged and should have overwritten it"));
        }
        int end = content.length / UNIT_BYTES;
        writes.stream()
                .filter(write -> write.acknowledgedNanos < until && write.firstUnit + write.units > end)
                .findFirst()
                .ifPresent(write -> violations.add("the file is too short to contain the acknowledged " + write));
        return violations;
    }
}
