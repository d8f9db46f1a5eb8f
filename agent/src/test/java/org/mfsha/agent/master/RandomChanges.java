package org.mfsha.agent.master;

import static org.mfsha.agent.master.ClientRequest.ROOT;
import static org.mfsha.agent.master.ClientRequest.append;
import static org.mfsha.agent.master.ClientRequest.endWrite;
import static org.mfsha.agent.master.ClientRequest.mkdir;
import static org.mfsha.agent.master.ClientRequest.mknod;
import static org.mfsha.agent.master.ClientRequest.readdir;
import static org.mfsha.agent.master.ClientRequest.snapshot;
import static org.mfsha.agent.master.ClientRequest.symlink;
import static org.mfsha.agent.master.ClientRequest.text;
import static org.mfsha.agent.master.ClientRequest.truncate;
import static org.mfsha.agent.master.ClientRequest.user;
import static org.mfsha.agent.master.ClientRequest.write;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiFunction;
import org.mfsha.agent.master.ClientRequest.RequestType;
import org.mfsha.node.testing.Await;

/** Generates changes of a small file system, in rounds. It prepares them with requests that are acknowledged. */
final class RandomChanges {
    static final String EXPORT = "export";
    static final String ATTRIBUTE = "user.a";
    static final int USER = 1000;

    private static final int FILE = 1;
    private static final int DIRECTORY = 2;
    private static final int SYMBOLIC_LINK = 3;
    private static final int MAX_NAMES = 24;

    /** A name in a directory. The inode is 0 if the name does not exist yet. */
    record Name(int directory, String text, int inode, int type) {}

    enum Kind {
        CREATE,
        MKNOD,
        MKDIR,
        SYMLINK,
        LINK,
        UNLINK,
        RMDIR,
        RENAME,
        REPLACE,
        MOVE,
        EXCHANGE,
        CHMOD,
        CHMOD_DIRECTORY,
        ACL,
        XATTR,
        EATTR,
        TIMES,
        SNAPSHOT,
        APPEND,
        UNDELETE,
        PURGE,
        TRUNCATE,
        WRITE,
        END_WRITE;

        /** A round has one such change at most, because a second one could wait for the lock of the first. */
        boolean locksChunk() {
            return this == TRUNCATE || this == WRITE || this == END_WRITE;
        }
    }

    private final Random random;
    private final ClientConnection client;
    private final boolean canExchange;
    private final Name export;
    private final Name unchanged;
    private final List<Name> names = new ArrayList<>();
    private final List<Name> affected = new ArrayList<>();
    private int counter;
    private int lockedInode;

    RandomChanges(InterposedMaster master, Random random) throws IOException {
        this.random = random;
        client = ClientConnection.mount(master, "/");
        canExchange = master.canExchange();
        if (master.version().major() == 3) {
            // With a missing copy, the end of a write would not resume the waiting reads (chunks.c, chunk_unlock).
            client.call(RequestType.SETSCLASS.of(ROOT, 0, (byte) 1, (byte) 0));
        }
        export = new Name(ROOT, EXPORT, client.call(mkdir(ROOT, EXPORT)).getInt(4), DIRECTORY);
        int hidden = client.call(mkdir(export.inode, ".hidden")).getInt(4); // Not listed, and so never changed.
        unchanged = add(FILE, add(DIRECTORY, hidden).inode);
        int file = unchanged.inode;
        master.startChunkserver();
        // mfsmaster creates chunks earlier than it lets existing ones be changed (chunks.c, chunk_univ_multi_modify).
        for (String event : List.of("the creation of a chunk", "the change of a chunk")) {
            Await.until(event, () -> {
                master.catchUp();
                client.send(write(file));
                return finish(write(file), client.await());
            });
        }
    }

    /** Returns the inode of a directory that is never renamed or removed. */
    int export() {
        return export.inode;
    }

    /** Returns the file whose chunk is locked before the changes of this round, or 0. */
    int lockedInode() {
        return lockedInode;
    }

    /** Returns a name that the changes of this round affect, one that no change affects, or any other. */
    Name nameToQuery() {
        return pick(pick(List.of(affected, affected, List.of(unchanged), names)));
    }

    int symbolicLinkToQuery() {
        return names.stream()
                .filter(name -> name.type == SYMBOLIC_LINK)
                .findFirst()
                .orElse(export)
                .inode;
    }

    /** Reads the names, and removes some if there are too many. */
    void startRound() throws IOException {
        names.clear();
        affected.clear();
        lockedInode = 0;
        list(ROOT);
        while (names.size() > MAX_NAMES) {
            Name name = pick(names);
            if (!name.equals(export) && names.stream().noneMatch(child -> child.directory == name.inode)) {
                client.call(removal(name));
                names.remove(name);
            }
        }
    }

    private void list(int directory) throws IOException {
        ByteBuffer reply = client.call(readdir(directory, 0, false)).position(12);
        while (reply.hasRemaining()) {
            byte[] text = new byte[reply.get()];
            reply.get(text);
            var name = new Name(directory, new String(text, StandardCharsets.UTF_8), reply.getInt(), reply.get());
            if (text[0] != '.') {
                names.add(name);
                if (name.type == DIRECTORY) {
                    list(name.inode);
                }
            }
        }
    }

    /** Returns a request that succeeds, unless another change of this round conflicts with it. */
    ClientRequest prepare(Kind kind) throws IOException {
        return switch (kind) {
            case CREATE -> atNewName(ClientRequest::createFile);
            case MKNOD -> atNewName(ClientRequest::mknod);
            case MKDIR -> atNewName(ClientRequest::mkdir);
            case SYMLINK -> atNewName(ClientRequest::symlink);
            case LINK -> link(file());
            case UNLINK -> removal(random.nextBoolean() ? file() : add(SYMBOLIC_LINK, directory()));
            case RMDIR -> removal(add(DIRECTORY, directory()));
            case RENAME -> {
                Name source = random.nextBoolean() ? file() : add(DIRECTORY, directory());
                yield rename(source, newName(source.directory), false);
            }
            case REPLACE, EXCHANGE -> {
                Name target = random.nextBoolean() ? file() : add(SYMBOLIC_LINK, directory());
                if (random.nextBoolean()) {
                    client.call(link(target));
                }
                yield rename(add(FILE, target.directory), target, kind == Kind.EXCHANGE && canExchange);
            }
            case MOVE -> {
                Name target = newName(directory());
                Name tree = add(DIRECTORY, directory());
                add(SYMBOLIC_LINK, tree.inode);
                yield rename(tree, target, false);
            }
            case CHMOD -> chmod(anyInode());
            case CHMOD_DIRECTORY -> chmod(file().directory);
            case ACL -> {
                List<Short> classes = List.of((short) 7, (short) 5, (short) 5, (short) random.nextInt(8));
                yield RequestType.SETFACL.of(
                        anyInode(), 0, (byte) 1, classes, (short) 1, (short) 0, USER, (short) random.nextInt(8));
            }
            case XATTR -> RequestType.SETXATTR.of(anyInode(), ATTRIBUTE, text("v" + counter++), (short) 0, user(0));
            case EATTR -> RequestType.SETEATTR.of(anyInode(), 0, (byte) random.nextInt(4), (byte) 4); // recursively
            case TIMES ->
                RequestType.AMTIME_INODES.of(anyInode(), 0, (int) Instant.now().getEpochSecond() + 100 + counter++);
            case SNAPSHOT -> {
                int source = file().inode;
                yield atNewName((directory, text) -> snapshot(source, directory, text, 0));
            }
            case APPEND -> append(file().inode, writtenFile().inode);
            case UNDELETE, PURGE -> {
                Name name = writtenFile();
                client.call(removal(name));
                names.remove(name);
                yield (kind == Kind.PURGE ? RequestType.PURGE : RequestType.UNDEL).of(name.inode);
            }
            case TRUNCATE -> truncate(file().inode, 1000L * random.nextInt(4));
            case WRITE -> write(file().inode);
            case END_WRITE -> {
                lockedInode = file().inode;
                yield endWrite(lockedInode, client.call(write(lockedInode)), 2000L * random.nextInt(3));
            }
        };
    }

    /** Handles the reply to a change, and returns whether the change has succeeded. */
    boolean finish(ClientRequest change, ByteBuffer reply) throws IOException {
        boolean succeeded = !ClientConnection.isError(reply);
        if (succeeded && change.type() == RequestType.WRITE_CHUNK) {
            client.call(endWrite(change.inode(), reply, 0));
        }
        return succeeded;
    }

    /** Sets the mode and the owner. */
    private ClientRequest chmod(int inode) {
        short mode = (short) (random.nextBoolean() ? 0755 : 0700);
        int owner = USER + random.nextInt(4);
        return RequestType.SETATTR.of(inode, (byte) 0, user(0), (byte) 6, mode, owner, 0, 0, 0, (short) 0);
    }

    private ClientRequest link(Name source) {
        return atNewName((directory, text) -> RequestType.LINK.of(source.inode, directory, text, user(0)));
    }

    private static ClientRequest removal(Name name) {
        return (name.type == DIRECTORY ? RequestType.RMDIR : RequestType.UNLINK).of(name.directory, name.text, user(0));
    }

    private static ClientRequest rename(Name source, Name target, boolean exchanges) {
        List<Byte> mode = exchanges ? List.of((byte) 1) : List.of();
        return RequestType.RENAME.of(source.directory, source.text, target.directory, target.text, user(0), mode);
    }

    private ClientRequest atNewName(BiFunction<Integer, String, ClientRequest> creation) {
        Name name = newName(directory());
        return creation.apply(name.directory, name.text);
    }

    private Name newName(int directory) {
        return affect(new Name(directory, newText(), 0, 0));
    }

    /** The text contains the separators of an entry. */
    private String newText() {
        return counter++ + ",1):2|\n";
    }

    private Name add(int type, int directory) throws IOException {
        String text = newText();
        ClientRequest creation = switch (type) {
            case FILE -> mknod(directory, text);
            case DIRECTORY -> mkdir(directory, text);
            default -> symlink(directory, text);
        };
        names.add(new Name(directory, text, client.call(creation).getInt(4), type));
        return affect(names.getLast());
    }

    private Name writtenFile() throws IOException {
        Name name = add(FILE, directory());
        client.call(endWrite(name.inode, client.call(write(name.inode)), 1500));
        return name;
    }

    private Name file() throws IOException {
        return ofType(FILE).isEmpty() || random.nextInt(4) == 0 ? writtenFile() : affect(pick(ofType(FILE)));
    }

    private int anyInode() {
        return affect(random.nextInt(3) == 0 ? export : pick(names)).inode;
    }

    private int directory() {
        return pick(List.of(ROOT, export.inode, pick(ofType(DIRECTORY)).inode, pick(ofType(DIRECTORY)).inode));
    }

    private List<Name> ofType(int type) {
        return names.stream().filter(name -> name.type == type).toList();
    }

    private Name affect(Name name) {
        affected.add(name);
        return name;
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
