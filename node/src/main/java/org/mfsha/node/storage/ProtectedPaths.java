package org.mfsha.node.storage;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Determines whether any other user can change what a path refers to. Such a user could plant a symbolic link, through
 * which root would then write. Only root and the user of this process are trusted.
 */
public final class ProtectedPaths {
    private static final int STICKY = 01000;
    private static final int GROUP_WRITE = 020;
    private static final int OTHERS_WRITE = 002;

    /**
     * The maximum number of symbolic links that are followed in one path. It equals the kernel's limit
     * (path_resolution(7)).
     */
    private static final int MAX_LINKS = 40;

    private static final FileAttribute<?> MODE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x"));

    private ProtectedPaths() {}

    /**
     * Follows a path as the kernel does, and returns how another user could replace or modify its target.
     *
     * <p>A directory with the sticky bit, such as /tmp, protects only the entries that exist. The missing part of a
     * path is not examined, so a caller that creates it must check the path again afterwards.
     *
     * @return a phrase such as "the user alice can modify /home/alice", or empty if the path is protected
     */
    public static Optional<String> weakness(Path path) throws IOException {
        Deque<Path> names = new ArrayDeque<>();
        path.toAbsolutePath().forEach(names::add);
        Path current = Path.of("/");
        int links = 0;
        while (!names.isEmpty()) {
            Optional<String> weakness = weaknessOf(current, true);
            if (weakness.isPresent()) {
                return weakness;
            }
            // The current path contains no link, so ".." can be resolved without the file system.
            Path next = current.resolve(names.removeFirst()).normalize();
            if (Files.isSymbolicLink(next)) {
                if (!hasTrustedOwner(next)) {
                    return Optional.of(describeOwner(next));
                }
                if (++links > MAX_LINKS) {
                    throw new IOException(path + ": too many levels of symbolic links");
                }
                Path target = Files.readSymbolicLink(next);
                for (int i = target.getNameCount() - 1; i >= 0; i--) {
                    names.addFirst(target.getName(i));
                }
                current = target.isAbsolute() ? Path.of("/") : current;
            } else if (Files.notExists(next, NOFOLLOW_LINKS)) {
                return Optional.empty();
            } else {
                current = next;
            }
        }
        return weaknessOf(current, false);
    }

    /**
     * Creates a directory and its missing parents, so that only their owner can modify them regardless of the umask.
     *
     * @throws IOException if another user could replace or modify the directory; nothing is created in such a place
     */
    public static Path createDirectories(Path directory) throws IOException {
        Path absolute = directory.toAbsolutePath();
        List<Path> missing = missingDirectories(absolute);
        if (missing.stream().anyMatch(path -> path.endsWith(".."))) {
            // The path could lead back to an existing directory, which the caller has taken for a new one.
            throw new IOException(missing.getFirst() + " does not exist; specify the directory without \"..\"");
        }
        for (Path path : missing) {
            requireProtected(path);
            Files.createDirectory(path, MODE); // It fails if another user has created the name meanwhile.
            DurableFile.fsyncParent(path);
        }
        requireProtected(absolute);
        return absolute;
    }

    /** Returns the absolute paths that {@link #createDirectories} would create, from the top. */
    public static List<Path> missingDirectories(Path directory) {
        List<Path> missing = new ArrayList<>();
        for (Path path = directory.toAbsolutePath(); Files.notExists(path, NOFOLLOW_LINKS); ) {
            if (!path.endsWith(".")) {
                missing.addFirst(path);
            }
            path = Objects.requireNonNull(path.getParent());
        }
        return missing;
    }

    private static void requireProtected(Path path) throws IOException {
        Optional<String> weakness = weakness(path);
        if (weakness.isPresent()) {
            throw new IOException(weakness.get() + ", and could make mfsha overwrite any file through " + path
                    + "; use a directory that only root can modify");
        }
    }

    /**
     * Returns how another user could modify one component of a path, or empty if none can.
     *
     * @param isTraversed whether the path only leads through this directory. The sticky bit is then sufficient
     *     protection
     */
    private static Optional<String> weaknessOf(Path path, boolean isTraversed) throws IOException {
        // Mode and owner are read in one call, because another user may be able to replace the entry between two calls.
        Map<String, Object> attributes = Files.readAttributes(path, "unix:mode,uid", NOFOLLOW_LINKS);
        if (!isTrusted(attributes.get("uid"))) {
            return Optional.of(describeOwner(path));
        }
        int mode = (int) Objects.requireNonNull(attributes.get("mode"));
        if (isTraversed && (mode & STICKY) != 0) {
            return Optional.empty();
        }
        if ((mode & OTHERS_WRITE) != 0) {
            return Optional.of("every user can modify " + path);
        }
        // If there is an ACL, these bits are its mask, and so cover its users and groups (acl(5)).
        return (mode & GROUP_WRITE) == 0 ? Optional.empty() : Optional.of("a group can modify " + path);
    }

    private static boolean hasTrustedOwner(Path path) throws IOException {
        return isTrusted(Files.getAttribute(path, "unix:uid", NOFOLLOW_LINKS));
    }

    private static boolean isTrusted(@Nullable Object uid) throws IOException {
        return Objects.equals(uid, 0) || Objects.equals(uid, Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
    }

    private static String describeOwner(Path path) throws IOException {
        return "the user " + Files.getOwner(path, NOFOLLOW_LINKS).getName() + " can modify " + path;
    }
}
