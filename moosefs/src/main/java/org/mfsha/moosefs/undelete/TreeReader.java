package org.mfsha.moosefs.undelete;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.mfsha.moosefs.files.FileName;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.layout.Layout;
import org.mfsha.moosefs.layout.SectionReader;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.Quota;

/**
 * Reads one tree from a metadata file, in a single pass over each section. That suffices because a directory's own name
 * is stored before its entries (filesystem.c, fs_storeedges_rec; 3.0.117 and 4.59.2).
 */
final class TreeReader {
    private final MetadataFile metadata;
    private final TreePath path;
    private final PastTree tree;

    private interface RecordReader {
        void read(Fields record) throws IOException;
    }

    private interface InodeReader {
        void read(PastInode inode, Fields record) throws IOException;
    }

    private TreeReader(MetadataFile metadata, TreePath path, PastTree tree) {
        this.metadata = metadata;
        this.path = path;
        this.tree = tree;
    }

    /**
     * Reads the tree at a path.
     *
     * @param inodes the inode of each name in the path, which may have had other names; empty to look the names up
     * @throws UndeleteException if the path did not exist, or if the tree is too large
     */
    static PastTree read(MetadataFile metadata, TreePath path, List<Long> inodes, long maxBytes) throws IOException {
        var reader = new TreeReader(metadata, path, new PastTree(maxBytes));
        for (long inode : inodes) {
            reader.extendPath(inode);
        }
        return reader.read();
    }

    private PastTree read() throws IOException {
        section("EDGE", this::edge);
        if (tree.path.size() < path.depth()) {
            throw new UndeleteException(path.prefix(tree.path.size() + 1) + " did not exist at that time");
        }
        aboutInodes("NODE", this::attributes);
        aboutInodes("PACL", this::acl);
        aboutInodes("XATR", this::extendedAttribute);
        aboutInodes("QUOT", TreeReader::quota);
        section(
                "SCLA",
                record -> tree.storageClasses.put(
                        (int) record.value("storage class"), FileName.of(record.content("name"))));
        return tree;
    }

    private PastInode pathEnd() {
        return tree.path.isEmpty() ? Objects.requireNonNull(tree.inode(Inode.ROOT)) : tree.path.getLast().inode;
    }

    private void extendPath(long inode) throws UndeleteException {
        tree.path.add(tree.add(pathEnd(), path.names().get(tree.path.size()), inode));
    }

    private void edge(Fields record) throws IOException {
        long directory = record.value("in directory");
        if (tree.path.size() == path.depth()) {
            Optional<PastInode> inside = tree.directoryInside(directory);
            if (inside.isPresent()) {
                var _ = tree.add(inside.get(), FileName.of(record.content("name")), record.value("inode"));
            }
        } else if (directory == pathEnd().number
                && FileName.of(record.content("name")).equals(path.names().get(tree.path.size()))) {
            extendPath(record.value("inode"));
        }
    }

    private void attributes(PastInode inode, Fields record) throws UndeleteException {
        inode.type = Inode.Type.of(record.value("type"));
        inode.storageClass = (int) record.value("storage class");
        inode.flags = (int) record.value("extra attributes");
        inode.windowsAttributes = (int) record.value("windows attributes");
        inode.mode = (int) record.value("mode");
        inode.uid = record.value("uid");
        inode.gid = record.value("gid");
        inode.atime = record.value("atime");
        inode.mtime = record.value("mtime");
        inode.trashHours = (int) record.value("trash time");
        switch (inode.type) {
            case FILE -> inode.lengthOrDevice = record.value("length");
            case BLOCK_DEVICE, CHARACTER_DEVICE -> inode.lengthOrDevice = record.value("device");
            case SYMLINK -> inode.target = FileName.of(record.content("target"));
            case DIRECTORY, FIFO, SOCKET, UNKNOWN -> {}
        }
        tree.reserve(2L * inode.target.length());
    }

    private void acl(PastInode inode, Fields record) throws UndeleteException {
        tree.reserve(8L * record.length());
        Acl acl = Acl.of(
                (int) record.value("owner"),
                (int) record.value("group"),
                (int) record.value("others"),
                (int) record.value("mask"),
                (int) record.value("named users"),
                record.content("entries"));
        if (record.value("kind") == Acl.DEFAULT) {
            inode.defaultAcl = acl;
        } else {
            inode.acl = acl;
            inode.mode = (inode.mode & 07000) | acl.mode();
        }
    }

    private void extendedAttribute(PastInode inode, Fields record) throws UndeleteException {
        tree.reserve(256L + record.length());
        inode.editExtendedAttributes().put(FileName.of(record.content("attribute")), record.content("value"));
    }

    private static void quota(PastInode inode, Fields record) {
        inode.quota = new Quota(
                (int) record.value("flags"),
                record.value("grace period"),
                limits(record, " (soft)"),
                limits(record, " (hard)"));
    }

    private static Quota.Limits limits(Fields record, String kind) {
        return new Quota.Limits(
                record.value("inodes" + kind),
                record.value("length" + kind),
                record.value("size" + kind),
                record.value("real size" + kind));
    }

    private void aboutInodes(String name, InodeReader reader) throws IOException {
        section(name, record -> {
            PastInode inode = tree.inode(record.value("inode"));
            if (inode != null) {
                reader.read(inode, record);
            }
        });
    }

    private void section(String name, RecordReader reader) throws IOException {
        MetadataFile.Section section = metadata.section(name)
                .orElseThrow(() -> new MetadataException(metadata.path() + " has no section " + name));
        Layout layout = Layout.of(section)
                .orElseThrow(() -> new MetadataException("MooseFS is newer than mfsha, which cannot read the layout "
                        + section.layout() + " of the metadata's section " + name));
        SectionReader.read(metadata, section, layout, (record, isHeader) -> {
            if (!isHeader) {
                reader.read(record);
            }
            return true;
        });
    }
}
