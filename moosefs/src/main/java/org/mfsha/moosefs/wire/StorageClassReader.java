package org.mfsha.moosefs.wire;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.wire.StorageClasses.Mode;
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/** Decodes MATOCL_SCLASS_INFO (storageclass.c, sclass_info; 3.0.117, and format 5 of 4.57.5 and 4.59.2). */
final class StorageClassReader {
    private static final MooseVersion FORMAT_SINCE = new MooseVersion(4, 57, 0);
    private static final byte FORMAT = 5;
    private static final int EXPRESSION_BYTES = 128;
    private static final int ANY_LABEL = 0x3f;
    private static final int NEEDS_OVERLOADED_SERVERS = 2;
    private static final int MODE_OF_CLASS = 0xff;

    /** The fixed part of a rule. If it has checksum parts, the rule uses erasure coding. */
    private record Header(
            boolean overloaded, int expressions, int dataParts, int checksumParts, int distinct, Mode mode) {}

    private StorageClassReader() {}

    static Optional<Packet> request(MooseVersion master) {
        if (master.major() == 3) {
            return Optional.of(Packet.empty(Packet.SCLASS_INFO));
        }
        return master.compareTo(FORMAT_SINCE) < 0
                ? Optional.empty()
                : Optional.of(new Packet(Packet.SCLASS_INFO, new byte[] {FORMAT}));
    }

    static List<StorageClass> parse(Packet packet, MooseVersion master, String peer) throws ProtocolException {
        var in = new PayloadReader("storage classes from " + peer, packet);
        in.skip(2); // number of chunkservers
        List<StorageClass> classes = new ArrayList<>();
        while (in.remaining() > 0) {
            classes.add(readClass(in, master.major() > 3));
        }
        return classes;
    }

    private static StorageClass readClass(PayloadReader in, boolean isVersion4) throws ProtocolException {
        in.skip(1); // id
        String name = Printable.of(new String(in.bytes(in.u8()), StandardCharsets.UTF_8));
        in.skip(isVersion4 ? in.u8() : 0); // description
        boolean assigned = in.i64() != 0; // the numbers of files and of directories
        int states = isVersion4 ? 3 : 2;
        int formats = isVersion4 ? 2 : 1; // copies and erasure coding
        long[] chunks = new long[states];
        long[] encoded = new long[states];
        long[] belowGoal = new long[states];
        for (int row = 0; row < 3 * formats; row++) { // below, at and above the goal
            for (int state = 0; state < states; state++) {
                long count = in.nonNegative64("number of chunks");
                chunks[state] += count;
                encoded[state] += row % formats == 1 ? count : 0;
                belowGoal[state] += row / formats == 0 ? count : 0;
            }
        }
        in.skip(isVersion4 ? 6 : 1); // priority and permissions
        int mode = in.u8();
        in.skip(isVersion4 ? 13 : 2); // the conditions for archiving and for the trash
        Header header = readHeader(in, isVersion4, false, mode);
        List<Header> headers = new ArrayList<>();
        for (int state = 0; state < states; state++) {
            headers.add(readHeader(in, isVersion4, isVersion4 && state > 0, mode));
        }
        Rule create = readRule(in, header, isVersion4);
        List<State> all = new ArrayList<>();
        for (int state = 0; state < states; state++) {
            Rule rule = readRule(in, headers.get(state), isVersion4);
            all.add(new State(rule, chunks[state], encoded[state], belowGoal[state]));
        }
        return new StorageClass(
                name, assigned, create.pieces().isEmpty() ? all.getFirst().rule() : create, List.copyOf(all));
    }

    private static Header readHeader(PayloadReader in, boolean isVersion4, boolean hasParts, int modeOfClass)
            throws ProtocolException {
        boolean overloaded = in.u8() == NEEDS_OVERLOADED_SERVERS;
        int expressions = in.u8();
        int parts = hasParts ? in.u8() : 0;
        int distinct = isVersion4 ? in.i32() : 0;
        int ownMode = isVersion4 ? in.u8() : MODE_OF_CLASS;
        Mode mode = switch (ownMode == MODE_OF_CLASS ? modeOfClass : ownMode) {
            case 0 -> Mode.LOOSE;
            case 2 -> Mode.STRICT;
            default -> Mode.DEFAULT;
        };
        return new Header(overloaded, expressions, parts >> 4, parts & 0xf, distinct, mode);
    }

    private static Rule readRule(PayloadReader in, Header header, boolean isVersion4) throws ProtocolException {
        List<IntPredicate> pieces = new ArrayList<>();
        boolean hasLabels = false;
        for (int i = 0; i < header.expressions(); i++) {
            Optional<IntPredicate> expression = isVersion4 ? readExpression(in) : readMasks(in);
            hasLabels |= expression.isPresent();
            pieces.add(expression.orElse(_ -> true));
            in.skip(2); // number of matching chunkservers
        }
        boolean isEncoded = header.checksumParts() > 0;
        if (isEncoded) { // One expression applies to all parts. A second one applies to the checksums.
            IntPredicate data = pieces.isEmpty() ? _ -> true : pieces.getFirst();
            IntPredicate checksum = pieces.size() < 2 ? data : pieces.getLast();
            pieces = new ArrayList<>(Collections.nCopies(header.dataParts(), data));
            pieces.addAll(Collections.nCopies(header.checksumParts(), checksum));
        }
        int needed = isEncoded ? header.dataParts() : 1;
        return new Rule(List.copyOf(pieces), needed, hasLabels, header.distinct(), header.mode(), header.overloaded());
    }

    /** A chunkserver must have all labels of one of the masks. Empty if any chunkserver matches. */
    private static Optional<IntPredicate> readMasks(PayloadReader in) throws ProtocolException {
        int[] masks = IntStream.of(in.i32(), in.i32(), in.i32(), in.i32())
                .takeWhile(mask -> mask != 0)
                .toArray();
        return masks.length == 0
                ? Optional.empty()
                : Optional.of(labels -> IntStream.of(masks).anyMatch(mask -> (labels & mask) == mask));
    }

    /** The expression is in postfix notation (MFSCommunication.h, SCLASS_EXPR_TYPE_MASK). Empty for {@code *}. */
    private static Optional<IntPredicate> readExpression(PayloadReader in) throws ProtocolException {
        byte[] codes = in.bytes(EXPRESSION_BYTES);
        Deque<IntPredicate> operands = new ArrayDeque<>();
        for (int i = 0; i < codes.length && codes[i] != 0; i++) {
            int value = codes[i] & 0x3f;
            IntPredicate result = switch ((codes[i] & 0xff) >> 6) {
                case 0 -> combine(operands, 1, IntPredicate::and).negate();
                case 1 -> combine(operands, value + 2, IntPredicate::or);
                case 2 -> combine(operands, value + 2, IntPredicate::and);
                default -> labels -> value == ANY_LABEL || ((labels >> value) & 1) != 0;
            };
            operands.push(result);
        }
        boolean isAny = codes[0] == 0 || (codes[0] == (byte) 0xff && codes[1] == 0);
        return isAny ? Optional.empty() : Optional.of(operands.pop());
    }

    private static IntPredicate combine(Deque<IntPredicate> operands, int count, BinaryOperator<IntPredicate> operator)
            throws ProtocolException {
        if (operands.size() < count) {
            throw new ProtocolException("the label expression of a storage class lacks an operand");
        }
        IntPredicate result = operands.pop();
        for (int i = 1; i < count; i++) {
            result = operator.apply(result, operands.pop());
        }
        return result;
    }
}
