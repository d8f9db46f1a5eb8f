package org.mfsha.node.storage;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.BasicFileAttributeView;

/** Deletes directory trees in which other users may be able to write. */
public final class FileTrees {
    /** Bounds the stack and the file descriptors. mfsha's own trees have at most three levels. */
    private static final int MAX_DEPTH = 32;

    private FileTrees() {}

    /**
     * Deletes a file or a tree if it exists. Entries are addressed relative to their open directory (unlinkat(2)), so
     * replacing a directory with a symbolic link meanwhile cannot redirect the deletion.
     *
     * @param tree a path whose parent only the caller's user can modify
     */
    public static void delete(Path tree) throws IOException {
        if (Files.exists(tree, NOFOLLOW_LINKS)) {
            try (DirectoryStream<Path> parent = Files.newDirectoryStream(
                    requireNonNull(tree.toAbsolutePath().getParent()))) {
                delete((SecureDirectoryStream<Path>) parent, tree, 0);
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
    }

    private static void delete(SecureDirectoryStream<Path> parent, Path path, int depth) throws IOException {
        Path name = path.getFileName();
        if (!parent.getFileAttributeView(name, BasicFileAttributeView.class, NOFOLLOW_LINKS)
                .readAttributes()
                .isDirectory()) {
            parent.deleteFile(name);
            return;
        }
        if (depth == MAX_DEPTH) {
            throw new IOException("could not delete " + path + ": it is nested too deeply; remove it manually");
        }
        try (SecureDirectoryStream<Path> directory = parent.newDirectoryStream(name, NOFOLLOW_LINKS)) {
            for (Path entry : directory) {
                delete(directory, entry, depth + 1);
            }
        }
        parent.deleteDirectory(name);
    }
}
