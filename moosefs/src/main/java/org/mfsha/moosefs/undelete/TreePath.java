package org.mfsha.moosefs.undelete;

import java.util.List;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.FileName;

/**
 * A path below the root of MooseFS. Immutable.
 *
 * @param names at least one {@link FileName}
 */
public record TreePath(List<String> names) {
    private static final int MAX_NAME_BYTES = 255;

    /** Copies the list. */
    public TreePath {
        names = List.copyOf(names);
    }

    /**
     * Parses a path, whose leading slash is optional.
     *
     * @throws IllegalArgumentException if the path is the root, contains {@code ..}, or has too long a name
     */
    public static TreePath parse(String text) {
        List<String> names = Stream.of(text.split("/", -1))
                .filter(name -> !name.isEmpty() && !name.equals("."))
                .toList();
        if (names.isEmpty()) {
            throw new IllegalArgumentException("name a file or a directory below the root of MooseFS");
        }
        if (names.contains("..")) {
            throw new IllegalArgumentException("the path must not contain \"..\"");
        }
        if (names.stream().anyMatch(name -> FileName.bytes(name).length > MAX_NAME_BYTES)) {
            throw new IllegalArgumentException("a name in the path is longer than " + MAX_NAME_BYTES + " bytes");
        }
        return new TreePath(names);
    }

    int depth() {
        return names.size();
    }

    /** Returns the path of the ancestor with the given number of names; the empty string for the root. */
    String prefix(int depth) {
        return depth == 0 ? "" : "/" + String.join("/", names.subList(0, depth));
    }

    @Override
    public String toString() {
        return prefix(depth());
    }
}
