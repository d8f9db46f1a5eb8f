package org.mfsha.moosefs.takeover.clients;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.tracking.EscapedName;

/**
 * The effect of a request or an entry: the exchange or append that it performs, the name that it removes, and the
 * name that it creates. Immutable.
 */
public record Effect(Optional<Operation> operation, Optional<Name> removes, Optional<Name> creates) {
    /** The effect of everything that changes no name. */
    public static final Effect NONE = new Effect(Optional.empty(), Optional.empty(), Optional.empty());

    /** Returns the effect of an exchange or append. */
    public static Effect of(Operation operation) {
        return new Effect(Optional.of(operation), Optional.empty(), Optional.empty());
    }

    /** Returns the effect of creating a name. */
    public static Effect creating(Name name) {
        return new Effect(Optional.empty(), Optional.empty(), Optional.of(name));
    }

    /** Returns the effect of removing a name. */
    public static Effect removing(Name name) {
        return new Effect(Optional.empty(), Optional.of(name), Optional.empty());
    }

    /** Returns the effect of a rename that is not an exchange. */
    public static Effect renaming(Name source, Name target) {
        return new Effect(Optional.empty(), Optional.of(source), Optional.of(target));
    }

    /** Returns the names that it changes; at most two. */
    public List<Name> names() {
        if (operation.orElse(null) instanceof Exchange(Name source, Name target)) {
            return List.of(source, target);
        }
        List<Name> names = new ArrayList<>(2);
        removes.ifPresent(names::add);
        creates.ifPresent(names::add);
        return names;
    }

    /**
     * An entry of a directory.
     *
     * @param directory the directory's inode
     * @param name the bytes of the name as ISO 8859-1 characters
     */
    public record Name(long directory, String name) {
        /** Returns the place of a file in the trash. It has the file's own inode, and an empty name. */
        public static Name inTrash(long inode) {
            return new Name(inode, "");
        }

        // A takeover calls these two for each change. The generated ones are slow without the optimizing compiler.
        @Override
        public boolean equals(Object other) {
            return other instanceof Name that && directory == that.directory && name.equals(that.name);
        }

        @Override
        public int hashCode() {
            return 31 * Long.hashCode(directory) + name.hashCode();
        }

        boolean isInTrash() {
            return name.isEmpty();
        }

        /** Returns the directory at an argument index, with the name that follows it. */
        static Name of(ParsedEntry entry, int index) throws MetadataException {
            if (index + 1 >= entry.arguments().size()) {
                throw new MetadataException("changelog entry " + entry.version() + " lacks a file name");
            }
            String name = entry.arguments().get(index + 1);
            return new Name(
                    entry.number(index),
                    name.contains("%") ? new String(EscapedName.unescape(name), StandardCharsets.ISO_8859_1) : name);
        }
    }

    /** An operation that changes the result each time it is executed. */
    public sealed interface Operation {}

    /** A rename with {@code RENAME_EXCHANGE}, which MooseFS 3 does not support. */
    public record Exchange(Name source, Name target) implements Operation {}

    /** An execution of {@code mfsappendchunks}, with the inodes of both files. */
    public record Append(long target, long source) implements Operation {}
}
