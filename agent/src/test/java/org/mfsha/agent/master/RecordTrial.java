package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.master.ClientRequest.ROOT;
import static org.mfsha.agent.master.ClientRequest.append;
import static org.mfsha.agent.master.ClientRequest.createFile;
import static org.mfsha.agent.master.ClientRequest.mkdir;
import static org.mfsha.agent.master.ClientRequest.mknod;
import static org.mfsha.agent.master.ClientRequest.snapshot;
import static org.mfsha.agent.master.ClientRequest.symlink;
import static org.mfsha.agent.master.ClientRequest.text;
import static org.mfsha.agent.master.ClientRequest.truncate;
import static org.mfsha.agent.master.ClientRequest.user;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.mfsha.agent.master.ClientRequest.RequestType;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReplyRecord;

/** Sends each kind of recorded request, and compares the record that precedes its entry with the real reply. */
final class RecordTrial {
    static final String VIOLATION = "lacks its correct record";

    private static final int SNAPSHOT_MODE_DELETE = 0x80;

    private final InterposedMaster master;

    private RecordTrial(InterposedMaster master) {
        this.master = master;
    }

    static void run(InterposedMaster master) throws IOException {
        var trial = new RecordTrial(master);
        ClientConnection client = ClientConnection.mount(master, "/");
        trial.check(client, mkdir(ROOT, "export"), "CREATE");
        trial.changeNames(client);
        trial.changeNames(ClientConnection.mount(master, "/export").twin(master));
        trial.changeTrash(client, ClientConnection.mountTrash(master));
    }

    private void changeNames(ClientConnection client) throws IOException {
        int directory = check(client, mkdir(ROOT, "directory"), "CREATE").getInt(4);
        int file = check(client, mknod(ROOT, "file"), "CREATE").getInt(4);
        int created = check(client, createFile(ROOT, "a,1):2|%\n"), "CREATE").getInt(5);
        check(client, symlink(ROOT, "symlink"), "SYMLINK");
        check(client, RequestType.LINK.of(file, ROOT, "link", user(0)), "LINK");
        check(client, RequestType.RENAME.of(ROOT, "link", directory, "moved", user(0)), "MOVE");
        if (master.canExchange()) {
            check(client, RequestType.RENAME.of(ROOT, "file", ROOT, "symlink", user(0), (byte) 1), "MOVE");
        }
        check(client, snapshot(directory, ROOT, "snapshot", 0), "SNAPSHOT");
        check(client, snapshot(0, ROOT, "snapshot", SNAPSHOT_MODE_DELETE), "SNAPSHOT");
        client.call(truncate(file, 1));
        check(client, append(created, file), "APPEND");
        check(client, RequestType.UNLINK.of(directory, "moved", user(0)), "UNLINK");
        check(client, RequestType.RMDIR.of(ROOT, "directory", user(0)), "UNLINK");
    }

    private void changeTrash(ClientConnection client, ClientConnection trash) throws IOException {
        check(trash, RequestType.UNDEL.of(deletedFile(client, "undeleted")), "UNDEL");
        check(trash, RequestType.PURGE.of(deletedFile(client, "purged")), "PURGE");
        if (master.version().compareTo(new MooseVersion(4, 57, 5)) >= 0) {
            int file = deletedFile(client, "recovered");
            check(
                    client,
                    RequestType.TRASH_RECOVER.of(file, ROOT, text("new/name"), (short) 0, user(0), (byte) 0),
                    "TRASH_RECOVER");
            check(client, RequestType.TRASH_REMOVE.of(deletedFile(client, "removed"), 0), "TRASH_REMOVE");
        }
    }

    private static int deletedFile(ClientConnection client, String name) throws IOException {
        client.call(truncate(client.call(mknod(ROOT, name)).getInt(4), 1));
        return client.call(RequestType.UNLINK.of(ROOT, name, user(0))).getInt(4);
    }

    private ByteBuffer check(ClientConnection client, ClientRequest request, String operation) throws IOException {
        long start = master.cutOffStandby();
        client.send(request);
        master.catchUp();
        assertThat(client.poll())
                .as("the reply to the unacknowledged %s", request)
                .isEmpty();
        master.reconnectStandby();
        ByteBuffer reply = client.await();
        master.catchUp();
        ChangelogEntry entry = master.entriesFrom(start).stream()
                .filter(logged -> logged.operationName().orElseThrow().equals(operation))
                .findFirst()
                .orElseThrow(() -> new IOException(request + " failed with status " + reply.get(4)));
        var packet = new Packet(request.type().code + 1, new byte[reply.limit()]);
        reply.get(0, packet.payload());
        var expected = new ReplyRecord(
                entry.version(),
                client.session(),
                entry.text().hashCode(),
                ClientConnection.THREAD,
                Optional.of(packet));
        assertThat(master.recordOf(entry).map(ReplyRecord::encode).orElse(new byte[0]))
                .as("the entry %s %s", entry, VIOLATION)
                .isEqualTo(expected.encode());
        return reply;
    }
}
