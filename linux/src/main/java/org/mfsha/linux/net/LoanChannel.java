package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * Receives the sockets that the {@link Interposer} lends, and offers them back ({@code native/interposer/loans.c}).
 * It shares no lock with the interposer, because a descriptor from a compromised mfsmaster can block when it is closed,
 * and that must not delay the lease. Not thread-safe.
 */
public final class LoanChannel implements AutoCloseable {
    private static final NativeFunction RECEIVE =
            SynchronousLibrary.bind("borrower_receive", INT, INT, POINTER, POINTER);
    private static final NativeFunction OFFER =
            SynchronousLibrary.bind("borrower_offer", INT, INT, INT, LONG, LONG, LONG);

    // The fields of a struct loan_message, and its kinds (native/interposer/shared.h).
    private static final int FIELDS = 10;
    private static final int KIND = 0;
    private static final int ID = 1;
    private static final int SESSION = 2;
    private static final int PEER = 3;
    private static final int REGISTER_CODE = 4;
    private static final int CLIENT_VERSION = 5;
    private static final int SESSION_FLAGS = 6;
    private static final int INODE = 7;
    private static final int LENT = 1;
    private static final int DECLINED = 2;
    private static final int APPENDED = 4;

    private final FileDescriptor descriptor;
    private final MemorySegment message = Arena.ofAuto().allocate(LONG, FIELDS);
    private final MemorySegment sockets = Arena.ofAuto().allocate(INT, 2);

    LoanChannel(FileDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    /** Links the native functions that a proxy needs, so that this does not delay a takeover. */
    public static void warmUp() throws IOException {
        var _ = new StreamSocket(FileDescriptor.owning(-1));
        try (var poller = new Poller<Void>()) {
            var _ = poller.await(Duration.ZERO);
        }
    }

    /** Returns the descriptor that becomes readable with the next event. */
    public FileDescriptor descriptor() {
        return descriptor;
    }

    /**
     * Returns the next event, without waiting for one. The sockets of a loan are checked to be stream sockets.
     *
     * @throws LinuxException with {@link Errno#EPIPE} if mfsmaster has exited; with {@link Errno#EMFILE} if this
     *     process has no room for the sockets, which then stay in the channel
     */
    public Optional<LoanEvent> receive() throws IOException {
        if (RECEIVE.call(descriptor.number(), message, sockets) == 0) {
            return Optional.empty();
        }
        long[] fields = message.toArray(LONG);
        return Optional.of(
                switch (Math.clamp(fields[KIND], 0, Integer.MAX_VALUE)) {
                    case LENT -> loan(fields);
                    case DECLINED -> new LoanEvent.Declined(fields[ID]);
                    case APPENDED -> new LoanEvent.Appended(fields[SESSION], fields[INODE]);
                    default -> throw new IOException("the interposer sent the unknown message " + fields[KIND]);
                });
    }

    private LoanEvent.Lent loan(long[] fields) throws IOException {
        byte[] address = ByteBuffer.allocate(Integer.BYTES)
                .putInt((int) (fields[PEER] >> Short.SIZE))
                .array();
        return new LoanEvent.Lent(
                fields[ID],
                new StreamSocket(FileDescriptor.owning(sockets.getAtIndex(INT, 0))),
                new StreamSocket(FileDescriptor.owning(sockets.getAtIndex(INT, 1))),
                InetAddress.getByAddress(address),
                fields[SESSION],
                (int) fields[REGISTER_CODE],
                (int) fields[CLIENT_VERSION],
                (int) fields[SESSION_FLAGS]);
    }

    /**
     * Offers the client's socket back. The caller must have passed on all bytes that it has read, and must not read
     * from the client until it has the answer. That is either {@link LoanEvent.Declined}, or the end of the stream
     * from mfsmaster, after which it must only close both sockets.
     *
     * @param toMaster the number of bytes that were written to {@link LoanEvent.Lent#master}
     * @param toClient the number of bytes that were read from it
     * @return false if the channel is full, so that no offer was made
     */
    public boolean offer(LoanEvent.Lent loan, long toMaster, long toClient) throws IOException {
        int socket = loan.client().descriptor().number();
        return OFFER.call(descriptor.number(), socket, loan.id(), toMaster, toClient) > 0;
    }

    /** Closes the channel, and with it the connections of the loans that have not been received. */
    @Override
    public void close() throws IOException {
        descriptor.close();
    }
}
