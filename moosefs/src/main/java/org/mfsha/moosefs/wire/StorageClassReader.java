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
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/** Decodes MATOCL_SCLASS_INFO (storageclass.c, sclass_info; 3.0.117, and format 5 of 4.57.5 and 4.59.2). */
final class StorageClassReader {
    private static final MooseVersion FORMAT_SINCE = new MooseVersion(4, 57, 0);
    private static final byte FORMAT = 5;
    private static final int EXPRESSION_BYTES = 128;
    private static final int ANY_LABEL = 0x3f;

    /** The fixed part of a rule. If it has checksum parts, the rule uses erasure coding. */
    private record Header(int expressions, int checksumParts, int distinct) {}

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
        long[] belowGoal = new long[states];
        for (int row = 0; row < 3 * formats; row++) { // below, at and above the goal
            for (int state = 0; state < states; state++) {
                long count = in.nonNegative64("number of chunks");
                chunks[state] += count;
                belowGoal[state] += row == 0 ? count : 0;
            }
        }
        in.skip(isVersion4 ? 20 : 4); // permissions, modes, and the conditions for archiving
        Header create = readHeader(in, isVersion4, false);
        List<Header> headers = new ArrayList<>();
        for (int state = 0; state < states; state++) {
            headers.add(readHeader(in, isVersion4, isVersion4 && state > 0));
        }
        int created = readCopies(in, create, isVersion4).size();
        List<Rule> rules = new ArrayList<>();
        for (int state = 0; state < states; state++) {
            Header header = headers.get(state);
            rules.add(new Rule(readCopies(in, header, isVersion4), header.distinct(), chunks[state], belowGoal[state]));
        }
        return new StorageClass(
                name,
                assigned,
                created > 0 ? created : rules.getFirst().copies().size(),
                List.copyOf(rules));
    }

    private static Header readHeader(PayloadReader in, boolean isVersion4, boolean hasParts) throws ProtocolException {
        in.skip(1); // whether the rule can be fulfilled
        var header = new Header(in.u8(), hasParts ? in.u8() & 0xf : 0, isVersion4 ? in.i32() : 0);
        in.skip(isVersion4 ? 1 : 0); // strictness
        return header;
    }

    private static List<IntPredicate> readCopies(PayloadReader in, Header header, boolean isVersion4)
            throws ProtocolException {
        List<IntPredicate> copies = new ArrayList<>();
        for (int i = 0; i < header.expressions(); i++) {
            copies.add(isVersion4 ? readExpression(in) : readMasks(in));
            in.skip(2); // number of matching chunkservers
        }
        if (header.checksumParts() == 0) {
            return List.copyOf(copies);
        }
        IntPredicate anyPart = copies.stream().reduce(IntPredicate::or).orElse(_ -> true);
        return Collections.nCopies(header.checksumParts() + 1, anyPart);
    }

    /** A chunkserver must have all labels of one of the masks. Without a mask, any chunkserver matches. */
    private static IntPredicate readMasks(PayloadReader in) throws ProtocolException {
        int[] masks = IntStream.of(in.i32(), in.i32(), in.i32(), in.i32())
                .takeWhile(mask -> mask != 0)
                .toArray();
        return labels -> masks.length == 0 || IntStream.of(masks).anyMatch(mask -> (labels & mask) == mask);
    }

    /** The expression is in postfix notation (MFSCommunication.h, SCLASS_EXPR_TYPE_MASK). An empty one matches all. */
    private static IntPredicate readExpression(PayloadReader in) throws ProtocolException {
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
        return operands.isEmpty() ? _ -> true : operands.pop();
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
