package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.Locale;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.files.Directories;

/**
 * The user and group that mfsmaster runs as (WORKING_USER and WORKING_GROUP in mfsmaster.cfg), with helpers that set
 * file ownership and permissions accordingly.
 *
 * @param user the owner of mfsmaster's files
 * @param group the group of mfsmaster's files
 * @param agentUser the owner of the agent's directories; root, except in unit tests
 */
public record Ownership(UserPrincipal user, GroupPrincipal group, UserPrincipal agentUser) {
    private static final int SET_GROUP_ID = 02000;

    /**
     * Resolves a user and a group, each given by name or number, on this host.
     *
     * @throws IOException if the user or group does not exist; the message identifies which
     */
    public static Ownership of(String user, String group) throws IOException {
        UserPrincipalLookupService names = Path.of("/").getFileSystem().getUserPrincipalLookupService();
        return new Ownership(
                lookup("user", user, names::lookupPrincipalByName),
                lookup("group", group, names::lookupPrincipalByGroupName),
                root());
    }

    /** Resolves the user and group of mfsmaster's account. */
    public static Ownership of(MasterUser account) throws IOException {
        return of(account.user(), account.group());
    }

    private interface Lookup<T> {
        T find(String name) throws IOException;
    }

    private static <T> T lookup(String kind, String name, Lookup<T> lookup) throws IOException {
        try {
            return lookup.find(name);
        } catch (UserPrincipalNotFoundException e) {
            // The JDK's exception contains neither the kind of principal nor its name.
            throw new IOException(
                    kind + " '" + name + "' does not exist on this host; check WORKING_" + kind.toUpperCase(Locale.ROOT)
                            + " in mfsmaster.cfg",
                    e);
        }
    }

    /** Changes the owner of a directory to the agent's user and grants read access only to mfsmaster's group. */
    public void restrictAccess(Path directory) throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(directory, PosixFileAttributeView.class);
        view.setOwner(agentUser);
        view.setGroup(group);
        view.setPermissions(PosixFilePermissions.fromString("rwxr-x---"));
    }

    /**
     * Sets the set-group-ID bit (inode(7)) on a directory, so that entries that root creates in it belong to
     * mfsmaster's group and mfsmaster can access them.
     */
    public void enableSetGroupId(Path directory) throws IOException {
        int mode = (int) Files.getAttribute(directory, "unix:mode");
        Files.setAttribute(directory, "unix:mode", mode | SET_GROUP_ID);
    }

    /** Grants mfsmaster's group read access to a file that root owns, and denies access to all other users. */
    public void grantRead(Path file) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        view.setGroup(group);
        view.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
    }

    /**
     * Changes the owner of a directory tree to root and revokes the access of mfsmaster's user, so that root can work
     * in the tree safely. Symbolic links are not followed. The tree is processed top-down: once root owns a directory,
     * no other user can replace an already checked entry in it with a link.
     */
    public static void chownToRoot(Path tree) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(tree, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        view.setOwner(root());
        if (Files.isDirectory(tree, LinkOption.NOFOLLOW_LINKS)) {
            view.setPermissions(PosixFilePermissions.fromString("rwx------"));
            // The entries are not collected, because mfsmaster's user can have created any number of them.
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(tree)) {
                for (Path entry : entries) {
                    chownToRoot(entry);
                }
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
    }

    private static UserPrincipal root() throws IOException {
        return Path.of("/").getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("root");
    }

    /** Changes the owner of a file or directory to mfsmaster's user and group. */
    public void apply(Path path) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        view.setOwner(user);
        view.setGroup(group);
    }

    /**
     * Changes the owner of a directory and its entries to mfsmaster's user and group. The directory comes last. Once
     * mfsmaster's user owns it, that user could replace an entry with a link to another file.
     */
    public void applyWithEntries(Path directory) throws IOException {
        for (Path entry : Directories.list(directory)) {
            apply(entry);
        }
        apply(directory);
    }
}
