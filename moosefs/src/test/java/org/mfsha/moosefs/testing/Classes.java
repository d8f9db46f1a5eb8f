package org.mfsha.moosefs.testing;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntPredicate;
import org.mfsha.moosefs.wire.StorageClasses.Mode;
import org.mfsha.moosefs.wire.StorageClasses.Rule;
import org.mfsha.moosefs.wire.StorageClasses.State;
import org.mfsha.moosefs.wire.StorageClasses.StorageClass;

/** Builds storage classes from a part of the syntax of mfsscadmin(1), such as {@code A,B:s} and {@code @4+1,A}. */
public final class Classes {
    private Classes() {}

    /** Returns the bits of the labels in a text. */
    public static int labels(String text) {
        return text.chars()
                .filter(Character::isUpperCase)
                .map(letter -> 1 << (letter - 'A'))
                .reduce(0, (first, second) -> first | second);
    }

    /** Parses a rule. Several letters are alternatives. The suffix {@code :o} means loose and overloaded. */
    public static Rule rule(String text) {
        String[] withMode = text.split(":", -1);
        String[] parts = withMode[0].split("/", -1);
        String suffix = withMode.length > 1 ? withMode[1] : "";
        Mode mode = suffix.isEmpty() ? Mode.DEFAULT : suffix.equals("s") ? Mode.STRICT : Mode.LOOSE;
        int distinct = switch (parts.length > 1 ? parts[1] : "") {
            case "[IP]" -> Rule.ADDRESS;
            case "[RACK]" -> Rule.RACK;
            case "" -> 0;
            default -> labels(parts[1]);
        };
        boolean isEncoded = text.startsWith("@");
        int needed = isEncoded ? text.charAt(1) - '0' : 1;
        List<IntPredicate> pieces = new ArrayList<>();
        if (isEncoded) {
            pieces.addAll(Collections.nCopies(needed + text.charAt(3) - '0', test(parts[0])));
        } else {
            for (String each : parts[0].split(",", -1)) {
                pieces.addAll(
                        Collections.nCopies(Character.isDigit(each.charAt(0)) ? each.charAt(0) - '0' : 1, test(each)));
            }
        }
        return new Rule(pieces, needed, labels(parts[0]) != 0, distinct, mode, suffix.equals("o"));
    }

    private static IntPredicate test(String text) {
        int wanted = labels(text);
        return labels -> wanted == 0 || (labels & wanted) != 0;
    }

    /** Returns a class with 100 chunks in each of its states. Erasure-coded ones are not encoded yet. */
    public static StorageClass of(String name, String create, String... states) {
        List<State> all = new ArrayList<>();
        for (String state : states) {
            all.add(new State(rule(state), 100, 0, 0));
        }
        return new StorageClass(name, true, rule(create), all);
    }
}
