package org.mfsha.moosefs.wire;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.mfsha.moosefs.files.FileName;

/**
 * A request of root about one inode, for a {@link RootSession} (matoclserv.c, 3.0.117 and 4.59.2). It identifies files
 * and directories by their inode numbers, so mfsmaster resolves no path. Names are {@link FileName}s of at most 255
 * bytes. Immutable.
 */
public final class InodeRequest {
    // MFSCommunication.h, CLTOMA_FUSE_LOOKUP and similar constants
    private static final int TRASH_RECOVER = 382;
    private static final int LOOKUP = 406;
    private static final int GETATTR = 408;
    private static final int SETATTR = 410;
    private static final int SYMLINK = 414;
    private static final int MKNOD = 416;
    private static final int MKDIR = 418;
    private static final int LINK = 426;
    private static final int APPEND_SLICE = 438;
    private static final int SET_TRASH_TIME = 444;
    private static final int SET_STORAGE_CLASS = 448;
    private static final int GETEATTR = 472;
    private static final int SETEATTR = 474;
    private static final int QUOTA_CONTROL = 476;
    private static final int SETXATTR = 480;
    private static final int GETFACL = 488;
    private static final int SETFACL = 490;

    /** SET_WINATTR_FLAG, SET_MODE_FLAG, SET_UID_FLAG, SET_GID_FLAG, SET_MTIME_FLAG and SET_ATIME_FLAG. */
    private static final int ALL_ATTRIBUTES = 0x6f;

    private static final int END_COUNTS_BACKWARDS = 2; // APPEND_SLICE_TO_NEG
    private static final int CLASS_BY_NAME = 0xff;

    /** Stands for the defaults: no umask, no recursion, no open file, no clearing of the set-user-ID bit. */
    private static final int PLAIN = 0;

    private final int type;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();

    private InodeRequest(int type) {
        this.type = type;
    }

    /** Looks up a name, which may be {@code .} or {@code ..}; see {@link InodeReply#entry}. */
    public static InodeRequest lookup(long directory, String name) {
        return new InodeRequest(LOOKUP).u32(directory).name(name).asRoot();
    }

    /** Queries an inode, which may be in the trash; see {@link InodeReply#attributes}. */
    public static InodeRequest attributes(long inode) {
        return new InodeRequest(GETATTR).u32(inode).u32(0).u32(0);
    }

    /** Queries the access ACL; see {@link InodeReply#acl}. */
    public static InodeRequest acl(long inode) {
        return new InodeRequest(GETFACL).u32(inode).u8(Acl.ACCESS);
    }

    /** Queries MooseFS's extra attributes; see {@link InodeReply#flags}. */
    public static InodeRequest flags(long inode) {
        return new InodeRequest(GETEATTR).u32(inode).u8(PLAIN);
    }

    /** Creates anything but a symbolic link, unless the name is in use; see {@link InodeReply#entry}. */
    public static InodeRequest create(long directory, String name, Inode.Type type, int mode, long device) {
        if (type == Inode.Type.DIRECTORY) {
            var request = new InodeRequest(MKDIR).u32(directory).name(name);
            return request.u16(mode).u16(PLAIN).asRoot().u8(PLAIN);
        }
        var request = new InodeRequest(MKNOD).u32(directory).name(name);
        return request.u8(type.code()).u16(mode).u16(PLAIN).asRoot().u32(device);
    }

    /** Creates a symbolic link, unless the name is in use; see {@link InodeReply#entry}. */
    public static InodeRequest symlink(long directory, String name, String target) {
        var request = new InodeRequest(SYMLINK).u32(directory).name(name);
        return request.data(FileName.bytes(target)).asRoot();
    }

    /** Gives an inode a further name, unless that is in use. */
    public static InodeRequest link(long inode, long directory, String name) {
        return new InodeRequest(LINK).u32(inode).u32(directory).name(name).asRoot();
    }

    /** Moves a file from the trash into a directory; see {@link InodeReply#otherName}. MooseFS 3 lacks this request. */
    public static InodeRequest recover(long inode, long directory, String name) {
        var request = new InodeRequest(TRASH_RECOVER).u32(inode).u32(directory);
        return request.data(FileName.bytes(name)).u16(PLAIN).asRoot().u8(PLAIN);
    }

    /** Appends all chunks of a source to a file, as {@code mfsappendchunks} does. No data is copied. */
    public static InodeRequest appendChunks(long inode, long source) {
        var request = new InodeRequest(APPEND_SLICE).u8(END_COUNTS_BACKWARDS);
        return request.u32(inode).u32(source).u32(0).u32(0).asRoot();
    }

    /** Sets the mode, the owner, the times in seconds since 1970, and the attributes for Windows, all at once. */
    public static InodeRequest setAttributes(
            long inode, int mode, long uid, long gid, long atime, long mtime, int windows) {
        var request = new InodeRequest(SETATTR).u32(inode).u8(PLAIN).asRoot();
        request = request.u8(ALL_ATTRIBUTES).u16(mode).u32(uid).u32(gid);
        return request.u32(atime).u32(mtime).u8(windows).u8(PLAIN);
    }

    /** Sets the ACL of the kind {@link Acl#ACCESS} or {@link Acl#DEFAULT}. */
    public static InodeRequest setAcl(long inode, int kind, Acl acl) {
        var request = new InodeRequest(SETFACL).u32(inode).u32(0).u8(kind);
        request = request.u16(acl.owner()).u16(acl.group()).u16(acl.others()).u16(acl.mask());
        request = request.u16(acl.users().size()).u16(acl.groups().size());
        for (List<Acl.Named> entries : List.of(acl.users(), acl.groups())) {
            for (Acl.Named entry : entries) {
                request = request.u32(entry.id()).u16(entry.permissions());
            }
        }
        return request;
    }

    /** Creates or replaces an extended attribute. */
    public static InodeRequest setExtendedAttribute(long inode, String name, byte[] value) {
        var request = new InodeRequest(SETXATTR).u32(inode).name(name).data(value);
        return request.u8(PLAIN).u8(PLAIN).asRoot();
    }

    /** Sets the storage class of a file or a directory. */
    public static InodeRequest setStorageClass(long inode, String name) {
        var request = new InodeRequest(SET_STORAGE_CLASS).u32(inode).u32(0);
        return request.u8(CLASS_BY_NAME).u8(PLAIN).name(name);
    }

    /** Sets the trash time of a file or a directory. */
    public static InodeRequest setTrashTime(long inode, long seconds) {
        return new InodeRequest(SET_TRASH_TIME).u32(inode).u32(0).u32(seconds).u8(PLAIN);
    }

    /** Replaces MooseFS's extra attributes, as {@code mfsseteattr} shows them. */
    public static InodeRequest setFlags(long inode, int flags) {
        return new InodeRequest(SETEATTR).u32(inode).u32(0).u8(flags).u8(PLAIN);
    }

    /** Sets the quota of a directory. The export must have the option {@code admin}. */
    public static InodeRequest setQuota(long inode, Quota quota) {
        var request = new InodeRequest(QUOTA_CONTROL).u32(inode).u8(quota.flags());
        return request.u32(quota.graceSeconds()).limits(quota.soft()).limits(quota.hard());
    }

    Packet toPacket(int messageId) {
        ByteBuffer payload = ByteBuffer.allocate(4 + body.size()).putInt(messageId);
        return new Packet(type, payload.put(body.toByteArray()).array());
    }

    private InodeRequest limits(Quota.Limits limits) {
        return u32(limits.inodes()).u64(limits.length()).u64(limits.size()).u64(limits.realSize());
    }

    /** Adds the user 0, and a list with only the group 0. */
    private InodeRequest asRoot() {
        return u32(0).u32(1).u32(0);
    }

    private InodeRequest name(String name) {
        byte[] bytes = FileName.bytes(name);
        body.write(bytes.length);
        body.writeBytes(bytes);
        return this;
    }

    private InodeRequest data(byte[] bytes) {
        u32(bytes.length).body.writeBytes(bytes);
        return this;
    }

    private InodeRequest u64(long value) {
        return u32(value >>> 32).u32(value);
    }

    private InodeRequest u32(long value) {
        return u16((int) (value >>> 16)).u16((int) value);
    }

    private InodeRequest u16(int value) {
        return u8(value >>> 8).u8(value);
    }

    private InodeRequest u8(int value) {
        body.write(value);
        return this;
    }
}
