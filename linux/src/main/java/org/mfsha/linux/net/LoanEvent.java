package org.mfsha.linux.net;

import java.net.InetAddress;

/** A message of the {@link Interposer} to the recovery proxy. mfsmaster's process can choose all of its numbers. */
public sealed interface LoanEvent {
    /**
     * mfsmaster has accepted a client's session, and the reply has been sent. No later request has been read, and both
     * streams are between two messages. The receiver owns the sockets.
     *
     * @param id names the loan in {@link LoanChannel#offer}
     * @param master a socket whose other end mfsmaster takes for the client
     * @param registerCode the kind of the client's REGISTER request
     * @param clientVersion the client's version, as that request encodes it
     * @param sessionFlags the flags in the reply to a new session; 0 for a reconnection
     */
    record Lent(
            long id,
            StreamSocket client,
            StreamSocket master,
            InetAddress address,
            long session,
            int registerCode,
            int clientVersion,
            int sessionFlags)
            implements LoanEvent {}

    /** The library has not taken an offered socket back. It holds mfsmaster's output for up to 100 ms. */
    record Declined(long id) implements LoanEvent {}

    /** mfsmaster has reserved an offset for an append. Further appends of the session to that file may be left out. */
    record Appended(long session, long inode) implements LoanEvent {}
}
