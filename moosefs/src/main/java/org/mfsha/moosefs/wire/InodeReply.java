package org.mfsha.moosefs.wire;

import java.util.Optional;
import org.mfsha.moosefs.files.FileName;

/** The reply to an {@link InodeRequest}, whose factory method names the method that reads it. Immutable. */
public final class InodeReply {
    // MFSCommunication.h, MFS_ERROR_EPERM and the following constants
    private static final int NOT_PERMITTED = 1;
    private static final int NOT_A_DIRECTORY = 2;
    private static final int NO_SUCH_FILE = 3;
    private static final int EXISTS = 5;
    private static final int INVALID = 6;
    private static final int QUOTA = 34;
    private static final int NO_SUCH_ATTRIBUTE = 38;
    private static final int NO_SUCH_FILE_UNCACHED = 48;
    private static final int NO_SUCH_CLASS = 52;

    private static final int NO_EXTENDED_ATTRIBUTES = 0x08; // MATTR_NOXATTR

    private final byte[] body;

    InodeReply(byte[] body) {
        this.body = body;
    }

    private int status() {
        return body.length == 1 ? Byte.toUnsignedInt(body[0]) : 0;
    }

    /** Returns why mfsmaster has refused the request, or empty if it has executed it. */
    public Optional<String> refusal() {
        return status() == 0
                ? Optional.empty()
                : Optional.of(
                        switch (status()) {
                            case NOT_PERMITTED -> "operation not permitted";
                            case NO_SUCH_FILE -> "no such file or directory";
                            case EXISTS -> "the name is in use";
                            case QUOTA -> "quota exceeded";
                            case NO_SUCH_CLASS -> "no such storage class";
                            default -> "MooseFS error " + status();
                        });
    }

    /** Returns whether a recovery has failed because the file is not in the trash, although its inode exists. */
    public boolean isNotInTrash() {
        return status() == INVALID;
    }

    /** Returns the inode that was found or created, or empty if the name or its directory does not exist. */
    public Optional<Inode> entry() throws ProtocolException {
        if (isAbsent()) {
            return Optional.empty();
        }
        PayloadReader in = reader();
        return Optional.of(attributes(in.u32(), in));
    }

    /** Returns the attributes of the inode with the requested number, or empty if it does not exist. */
    public Optional<Inode> attributes(long number) throws ProtocolException {
        return isAbsent() ? Optional.empty() : Optional.of(attributes(number, reader()));
    }

    private static Inode attributes(long number, PayloadReader in) throws ProtocolException {
        boolean extended = (in.u8() & NO_EXTENDED_ATTRIBUTES) == 0;
        int mode = in.u16();
        long uid = in.u32();
        long gid = in.u32();
        in.skip(4); // atime
        long mtime = in.u32();
        long ctime = in.u32();
        return new Inode(
                number, Inode.Type.of(mode >> 12), mode & 07777, uid, gid, mtime, ctime, in.u32(), in.i64(), extended);
    }

    /** Returns the ACL, or {@link Acl#NONE}. */
    public Acl acl() throws ProtocolException {
        if (status() == NO_SUCH_ATTRIBUTE) {
            return Acl.NONE;
        }
        PayloadReader in = reader();
        int owner = in.u16();
        int group = in.u16();
        int others = in.u16();
        int mask = in.u16();
        int users = in.u16();
        in.skip(2); // the number of groups
        return Acl.of(owner, group, others, mask, users, in.bytes(in.remaining()));
    }

    /** Returns the flags that {@code mfsgeteattr} shows. */
    public int flags() throws ProtocolException {
        PayloadReader in = reader();
        in.skip(2); // the numbers of files and directories, of which one is 1
        return in.u8();
    }

    /** Returns the name that mfsmaster has chosen for a file from the trash, if the requested one was in use. */
    public Optional<String> otherName() throws ProtocolException {
        if (body.length == 1) {
            return Optional.empty();
        }
        PayloadReader in = reader();
        return Optional.of(FileName.of(in.bytes(in.length())));
    }

    private boolean isAbsent() {
        return status() == NO_SUCH_FILE || status() == NO_SUCH_FILE_UNCACHED || status() == NOT_A_DIRECTORY;
    }

    private PayloadReader reader() throws ProtocolException {
        Optional<String> refusal = refusal();
        if (refusal.isPresent()) {
            throw new ProtocolException("mfsmaster has refused a query: " + refusal.get());
        }
        return new PayloadReader("reply from mfsmaster", new Packet(Packet.NOP, body));
    }
}
