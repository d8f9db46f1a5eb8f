package org.mfsha.moosefs.takeover.lost;

import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.takeover.lost.PathResolver.ResolvedPath;
import org.mfsha.moosefs.takeover.tracking.EscapedName;

/**
 * Converts lost changelog entries into readable descriptions with file paths, so that the operator can see what was
 * lost. Not thread-safe.
 */
public final class LostChangeDescriber {
    /** Descriptions are also logged and kept in the takeover history. An entry can be a hundred times as long. */
    private static final int MAX_DESCRIPTION_CHARS = 2_000;

    private final PathResolver paths;

    /** @param paths the paths as of before the first entry; updated by each entry that is described */
    public LostChangeDescriber(PathResolver paths) {
        this.paths = paths;
    }

    /** Describes the next entry. Never fails: an entry that cannot be parsed is quoted, without control characters. */
    public LostChange describe(ChangelogEntry entry) {
        try {
            ParsedEntry parsed = ParsedEntry.parse(entry);
            LostChange change = new LostChange(
                    entry.version(),
                    parsed.timestampSeconds(),
                    parsed.operation().name(),
                    path(parsed),
                    target(parsed),
                    forDisplay(description(parsed)));
            paths.apply(parsed);
            return change;
        } catch (MetadataException | IndexOutOfBoundsException _) {
            String text = entry.text();
            boolean isUnrecognized = entry.operation().isEmpty() && ParsedEntry.isWellFormed(entry);
            return new LostChange(
                    entry.version(),
                    entry.seconds().orElse(0),
                    entry.operationName().orElse(""),
                    Optional.empty(),
                    Optional.empty(),
                    forDisplay(isUnrecognized ? "executed " + text.substring(text.indexOf('|') + 1) : text));
        }
    }

    private static String forDisplay(String text) {
        return Printable.of(
                text.codePointCount(0, text.length()) > MAX_DESCRIPTION_CHARS
                        ? text.substring(0, text.offsetByCodePoints(0, MAX_DESCRIPTION_CHARS)) + "..."
                        : text);
    }

    private Optional<String> path(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation()) {
            case CREATE, SYMLINK, UNLINK, MOVE -> absolutePath(entryPath(entry, 0));
            case LINK, LENGTH, WRITE, TRUNC, ATTR, ACCESS, AMTIME, SETXATTR, SETACL ->
                absolutePath(paths.resolve(entry.number(0)));
            case FLOCK, POSIXLOCK -> absolutePath(paths.resolve(entry.number(0)));
            case SNAPSHOT, APPEND -> absolutePath(paths.resolve(entry.number(0)));
            default -> Optional.empty();
        };
    }

    private Optional<String> target(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation()) {
            case MOVE -> absolutePath(entryPath(entry, 2));
            case LINK, SNAPSHOT -> absolutePath(entryPath(entry, 1));
            default -> Optional.empty();
        };
    }

    private static Optional<String> absolutePath(ResolvedPath path) {
        return path.isAbsolute() ? Optional.of("/" + path.path()) : Optional.empty();
    }

    private ResolvedPath entryPath(ParsedEntry entry, int parentIndex) throws MetadataException {
        return paths.resolve(
                entry.number(parentIndex), EscapedName.exact(entry.arguments().get(parentIndex + 1)));
    }

    private String description(ParsedEntry entry) throws MetadataException {
        List<String> args = entry.arguments();
        String result = entry.result().orElse("?");
        return switch (entry.operation()) {
            case CREATE ->
                "created " + formatType(args.get(2)) + " " + formatPath(entryPath(entry, 0)) + " as inode " + result;
            case SYMLINK ->
                "created symbolic link " + formatPath(entryPath(entry, 0)) + " to "
                        + quoted(EscapedName.forDisplay(args.get(2))) + " as inode " + result;
            case UNLINK -> "removed " + formatPath(entryPath(entry, 0)) + ", inode " + result;
            case MOVE ->
                PathResolver.isExchange(entry)
                        ? "exchanged " + formatPath(entryPath(entry, 0)) + " and " + formatPath(entryPath(entry, 2))
                        : "moved " + formatPath(entryPath(entry, 0)) + " to " + formatPath(entryPath(entry, 2))
                                + ", inode " + result;
            case LINK -> "linked " + formatInode(entry, 0) + " as " + formatPath(entryPath(entry, 1));
            case LENGTH -> "set the length of " + formatInode(entry, 0) + " to " + args.get(1) + " bytes";
            case WRITE ->
                "started writing to " + formatInode(entry, 0) + ", chunk index " + args.get(1) + ", chunk " + result;
            case TRUNC ->
                "started truncating " + formatInode(entry, 0) + " at chunk index " + args.get(1) + ", chunk " + result;
            case UNLOCK -> "unlocked chunk " + args.get(0);
            case ATTR -> "changed attributes of " + formatInode(entry, 0);
            case ACCESS -> "updated the access time of " + formatInode(entry, 0);
            case SETXATTR ->
                "set extended attribute " + quoted(EscapedName.forDisplay(args.get(1))) + " of "
                        + formatInode(entry, 0);
            case SETACL -> "set the ACL of " + formatInode(entry, 0);
            case FLOCK, POSIXLOCK -> formatLock(args.get(3)) + formatInode(entry, 0) + ", session " + args.get(1);
            case SNAPSHOT ->
                "created a snapshot of " + formatInode(entry, 0) + " as " + formatPath(entryPath(entry, 1));
            case APPEND -> "appended " + formatInode(entry, 1) + " to " + formatInode(entry, 0);
            case UNDEL, TRASH_RECOVER -> "restored inode " + args.get(0) + " from the trash";
            case PURGE, TRASH_REMOVE -> "purged inode " + args.get(0) + " from the trash";
            case SETPATH ->
                "set the trash path of inode " + args.get(0) + " to " + quoted(EscapedName.forDisplay(args.get(1)));
            case SESADD -> "created session " + result;
            case SESDEL -> "removed session " + args.get(0);
            case ACQUIRE, AQUIRE -> "session " + args.get(0) + " opened " + formatInode(entry, 1);
            case RELEASE -> "session " + args.get(0) + " closed " + formatInode(entry, 1);
            case AMTIME -> "set the times of " + formatInode(entry, 0);
            case SETEATTR -> "set extra attributes of " + formatInode(entry, 0);
            case SETSCLASS -> "set the storage class of " + formatInode(entry, 0);
            case SETTRASHTIME -> "set the trash time of " + formatInode(entry, 0);
            default ->
                "executed " + entry.operation().format(args.toArray())
                        + entry.result().map(value -> ":" + value).orElse("");
        };
    }

    private String formatInode(ParsedEntry entry, int index) throws MetadataException {
        long inode = entry.number(index);
        ResolvedPath path = paths.resolve(inode);
        return "inode " + inode + (path.path().isEmpty() ? "" : " (" + formatPath(path) + ")");
    }

    private static String formatPath(ResolvedPath path) {
        return path.isAbsolute()
                ? quoted("/" + path.path())
                : quoted(path.path()) + " in directory inode " + path.ancestor();
    }

    private static String quoted(String text) {
        return "\"" + text + "\"";
    }

    /** Describes the lock command R, W or U (flocklocks.c, posixlocks.c). */
    private static String formatLock(String type) {
        return switch (type) {
            case "R" -> "locked for reading: ";
            case "W" -> "locked for writing: ";
            case "U" -> "unlocked: ";
            default -> "lock of type " + type + ": ";
        };
    }

    /** Returns the name of an inode type (MFSCommunication.h, TYPE_FILE and the following constants). */
    private static String formatType(String code) {
        return switch (code) {
            case "1", "f" -> "file";
            case "2", "d" -> "directory";
            case "3", "l" -> "symbolic link";
            case "4", "q" -> "pipe";
            case "5", "b" -> "block device";
            case "6", "c" -> "character device";
            case "7", "s" -> "socket";
            default -> "object of type " + code;
        };
    }
}
