package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.List;
import org.mfsha.moosefs.files.MetadataException;

/**
 * Defines the layouts of the sections for files and directories. They are the same in 3.0.117, 4.57.5 and 4.59.2,
 * except for PATT, which was added in MooseFS 4.
 */
final class FileSystemLayouts {
    /** Inode types (MFSCommunication.h, TYPE_FILE and the following constants). */
    private static final int FILE = 1;

    private static final int DIRECTORY = 2;
    private static final int SYMLINK = 3;
    private static final int FIFO = 4;
    private static final int BLOCK_DEVICE = 5;
    private static final int CHARACTER_DEVICE = 6;
    private static final int SOCKET = 7;
    private static final int TRASH = 8;
    private static final int SUSTAINED = 9;

    /**
     * The uid or gid of a pattern that applies to every creator of a file (MFSCommunication.h, PATTERN_EUGID_ANY,
     * 4.59.2).
     */
    private static final long ANY_ID = 0xffff_ffffL;

    private FileSystemLayouts() {}

    static List<Layout> all() {
        return List.of(
                // filesystem.c: fs_storenodes, fs_storeedges, fs_storefree, fs_storequota
                Layout.of("NODE", 0x14, 0x14, FileSystemLayouts::nodeHeader, FileSystemLayouts::node),
                Layout.of("EDGE", 0x11, 0x11, FileSystemLayouts::edgeHeader, FileSystemLayouts::edge),
                Layout.of("FREE", 0x10, 0x10, in -> in.number("free inodes", 4), FileSystemLayouts::free),
                Layout.of("QUOT", 0x11, 0x11, in -> in.number("quotas", 4), FileSystemLayouts::quota),
                // xattr.c, xattr_store; posixacl.c, posix_acl_store; patterns.c, patterns_store
                Layout.of("XATR", 0x10, 0x10, _ -> Layout.UNTIL_END_MARKER, FileSystemLayouts::attribute),
                Layout.of("PACL", 0x11, 0x11, _ -> Layout.UNTIL_END_MARKER, FileSystemLayouts::acl),
                Layout.of("PATT", 0x11, 0x11, _ -> Layout.UNTIL_END_MARKER, FileSystemLayouts::pattern));
    }

    private static long nodeHeader(Fields in) throws IOException {
        in.number("maximum inode", 4);
        in.number("inodes", 4);
        return Layout.UNTIL_END_MARKER;
    }

    /** Reads the chunk ids that end the record of a file. */
    interface ChunkTableParser {
        void read(Fields in) throws IOException;
    }

    private static boolean node(Fields in) throws IOException {
        return node(in, file -> file.raw("chunks", 8 * file.value("number of chunks")));
    }

    static boolean node(Fields in, ChunkTableParser chunks) throws IOException {
        int type = (int) in.number("type", 1);
        if (type == 0) {
            return false;
        }
        in.key("inode", 4);
        in.number("storage class", 1);
        in.number("extra attributes", 1);
        in.number("windows attributes", 1);
        in.octal("mode");
        in.number("uid", 4);
        in.number("gid", 4);
        in.time("atime");
        in.time("mtime");
        in.time("ctime");
        in.number("trash time", 2);
        switch (type) {
            case DIRECTORY, FIFO, SOCKET -> {}
            case BLOCK_DEVICE, CHARACTER_DEVICE -> in.number("device", 4);
            case SYMLINK -> in.text("target", in.number("length", 4));
            case FILE, TRASH, SUSTAINED -> {
                in.number("length", 8);
                in.number("number of chunks", 4);
                chunks.read(in);
            }
            default -> throw new MetadataException("metadata file contains an inode of unknown type " + type);
        }
        return true;
    }

    private static long edgeHeader(Fields in) throws IOException {
        in.number("next edge", 8);
        return Layout.UNTIL_END_MARKER;
    }

    /** Reads a directory entry. Parent 0 denotes a file that is in the trash, or that is deleted but still open. */
    private static boolean edge(Fields in) throws IOException {
        in.key("in directory", 4);
        long inode = in.key("inode", 4);
        in.number("edge", 8);
        in.text("name", in.number("name length", 2));
        return inode != 0;
    }

    private static boolean free(Fields in) throws IOException {
        in.key("free inode", 4);
        in.time("free since");
        return true;
    }

    private static boolean quota(Fields in) throws IOException {
        in.key("inode", 4);
        in.number("grace period", 4);
        in.number("exceeded", 1);
        in.number("flags", 1);
        in.time("soft limit reached");
        in.number("inodes (soft)", 4);
        in.number("inodes (hard)", 4);
        in.number("length (soft)", 8);
        in.number("length (hard)", 8);
        in.number("size (soft)", 8);
        in.number("size (hard)", 8);
        in.number("real size (soft)", 8);
        in.number("real size (hard)", 8);
        return true;
    }

    private static boolean attribute(Fields in) throws IOException {
        long inode = in.key("inode", 4);
        long nameLength = in.number("name length", 1);
        long valueLength = in.number("value length", 4);
        in.keyText("attribute", nameLength);
        in.raw("value", valueLength);
        return inode != 0;
    }

    private static boolean acl(Fields in) throws IOException {
        long inode = in.key("inode", 4);
        in.key("kind", 1);
        in.octal("owner");
        in.octal("group");
        in.octal("others");
        in.octal("mask");
        long named = in.number("named users", 2) + in.number("named groups", 2);
        in.raw("entries", 6 * named);
        return inode != 0;
    }

    /**
     * Reads a pattern, which assigns settings to new files with a matching name. The end marker is a pattern without a
     * name that applies to any uid and gid.
     */
    private static boolean pattern(Fields in) throws IOException {
        long nameLength = in.number("name length", 1);
        long user = in.key("uid", 4);
        long group = in.key("gid", 4);
        if (nameLength == 0) {
            if (user == ANY_ID && group == ANY_ID) {
                in.startRecord();
            }
            return false;
        }
        in.number("priority", 1);
        in.number("operation mask", 1);
        in.number("storage class", 1);
        in.number("trash time", 2);
        in.number("attributes set", 1);
        in.number("attributes cleared", 1);
        in.keyText("pattern", nameLength);
        return true;
    }
}
