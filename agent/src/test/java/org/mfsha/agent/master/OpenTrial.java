package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.master.ClientRequest.ROOT;
import static org.mfsha.agent.master.ClientRequest.createFile;
import static org.mfsha.agent.master.ClientRequest.mknod;
import static org.mfsha.agent.master.ClientRequest.openForReading;
import static org.mfsha.agent.master.ClientRequest.truncate;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.testing.Await;

/**
 * Opens files at the limits of the rule for early opens: by distance, by the number of other readers, and by time. It
 * knows neither the constants of the library nor those of the takeover, and fails if the library's are more generous.
 */
final class OpenTrial {
    private static final int FILES = 600;
    private static final int MIDDLE = FILES / 2;
    private static final int MAX_OTHER_READERS = 40;

    private final InterposedMaster master;
    private final EarlyOpens opens = new EarlyOpens();

    private OpenTrial(InterposedMaster master) {
        this.master = master;
    }

    static void run(InterposedMaster master) throws IOException {
        ClientConnection creator = ClientConnection.mount(master, "/");
        for (int i = 0; i < FILES; i++) {
            creator.call(mknod(ROOT, "file" + i));
        }
        var trial = new OpenTrial(master);
        creator.call(createFile(ROOT, "created"));
        trial.openWithoutStandby(creator, FILES);
        for (int inode = 2; inode < FILES; inode += 7) {
            trial.openWithoutStandby(trial.newReader(), inode);
        }
        trial.openAfterUnacknowledgedOpen();
        Await.until("a series of opens during which no range expires", trial::openAfterOtherReaders);
        trial.openAfterPauses();
        assertThat(trial.opens.verify(master)).as("the number of early opens").isGreaterThan(20);
    }

    private void openAfterUnacknowledgedOpen() throws IOException {
        ClientConnection reader = ClientConnection.mount(master, "/");
        ClientConnection twin = reader.twin(master);
        long acknowledged = master.cutOffStandby();
        twin.send(openForReading(MIDDLE, 0));
        master.catchUp();
        open(reader, MIDDLE + 1, acknowledged);
    }

    private boolean openAfterOtherReaders() throws IOException {
        ClientConnection clock = ClientConnection.mount(master, "/");
        long start = logTime(clock);
        List<ClientConnection> readers = new ArrayList<>();
        for (int i = 0; i <= MAX_OTHER_READERS; i++) {
            readers.add(newReader());
        }
        for (ClientConnection reader : readers.reversed()) {
            openWithoutStandby(reader, MIDDLE + 1);
        }
        return logTime(clock) - start <= 1;
    }

    private void openAfterPauses() throws IOException {
        ClientConnection clock = ClientConnection.mount(master, "/");
        for (ClientConnection reader : List.of(newReader(), newReader())) {
            long start = logTime(clock);
            Await.until("the next second", () -> logTime(clock) > start);
            openWithoutStandby(reader, MIDDLE + 1);
        }
    }

    /** Causes an entry, and returns its timestamp. */
    private long logTime(ClientConnection client) throws IOException {
        client.call(truncate(FILES, 0));
        return master.entriesFrom(master.catchUp() - 1).getFirst().seconds().orElseThrow();
    }

    /** Returns a new session with one acknowledged open. */
    private ClientConnection newReader() throws IOException {
        ClientConnection reader = ClientConnection.mount(master, "/");
        reader.call(openForReading(MIDDLE, 0));
        return reader;
    }

    private void openWithoutStandby(ClientConnection reader, int inode) throws IOException {
        open(reader, inode, master.cutOffStandby());
    }

    private void open(ClientConnection reader, int inode, long acknowledged) throws IOException {
        reader.send(openForReading(inode, 0));
        long end = master.catchUp();
        Optional<ByteBuffer> early = reader.poll();
        early.ifPresent(_ -> opens.add(reader.session(), inode, acknowledged, end));
        master.reconnectStandby();
        assertThat(ClientConnection.isError(early.isPresent() ? early.get() : reader.await()))
                .isFalse();
    }
}
