package org.mfsha.lab.load;

import java.util.Map;
import java.util.Optional;

/** Recovers the name of an errno from the text of a Java exception. */
public final class ErrnoNames {
    /** Java reports an errno as a type of exception or as the text of strerror(3). */
    private static final Map<String, String> ERRNO_BY_TEXT = Map.ofEntries(
            Map.entry("NoSuchFileException", "ENOENT"),
            Map.entry("No such file or directory", "ENOENT"),
            Map.entry("FileAlreadyExistsException", "EEXIST"),
            Map.entry("DirectoryNotEmptyException", "ENOTEMPTY"),
            Map.entry("AccessDeniedException", "EACCES"),
            Map.entry("Operation not permitted", "EPERM"),
            Map.entry("Input/output error", "EIO"),
            Map.entry("IO error", "EIO"), // from MooseFS's tools
            Map.entry("No such device or address", "ENXIO"),
            Map.entry("No space left on device", "ENOSPC"),
            Map.entry("Bad file descriptor", "EBADF"),
            Map.entry("Stale file handle", "ESTALE"),
            Map.entry("Invalid argument", "EINVAL"),
            Map.entry("Resource temporarily unavailable", "EAGAIN"),
            Map.entry("Transport endpoint is not connected", "ENOTCONN"));

    private ErrnoNames() {}

    /**
     * Returns the name, such as {@code EIO}, for a text that contains an exception's class and message; empty if it is
     * not known.
     */
    public static Optional<String> in(String error) {
        return ERRNO_BY_TEXT.entrySet().stream()
                .filter(entry -> error.contains(entry.getKey()))
                .map(Map.Entry::getValue)
                .findFirst();
    }
}
