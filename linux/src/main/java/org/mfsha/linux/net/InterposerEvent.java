package org.mfsha.linux.net;

import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * A report of the {@link Interposer} about one of mfsmaster's connections. The connection is identified by the
 * peer's end: 32 bits of IPv4 address, and then 16 bits of port.
 */
public sealed interface InterposerEvent {
    /**
     * mfsmaster has commanded the deletion of a chunk copy. The command waits for {@link Interposer#releaseDeletions}.
     *
     * @param serial numbers the deletions of one mfsmaster consecutively, from 1
     */
    record DeletionDeferred(long connection, long chunk, long serial) implements InterposerEvent {}

    /** A chunkserver has reported that it no longer has a copy. This report may be lost. */
    record DeletionFinished(long connection, long chunk) implements InterposerEvent {}

    /**
     * The reply to a chunkserver's list of chunks waits for the next {@link Interposer#startRegistrationTurn}.
     *
     * @param turnEnd identifies the turn after which the reply was deferred; a later turn may have released it already
     */
    record RegistrationStopped(long connection, long turnEnd) implements InterposerEvent {}

    /** A chunkserver has tried to register with an address of {@link Interposer#restrictChunkservers}. */
    record RegistrationRefused(long connection) implements InterposerEvent {
        /** Returns the address from which it has connected. */
        public Inet4Address source() {
            return addressOf(connection);
        }
    }

    /**
     * A chunkserver's registration waits for {@link Interposer#admit}.
     *
     * @param announced the address at which it accepts clients, before mfsmaster remaps it
     */
    record RegistrationHeld(long connection, InetSocketAddress announced, long ticket) implements InterposerEvent {}

    /** mfsmaster has removed a session at the request of a host. This report may be lost. */
    record SessionRemoved(Inet4Address requester, long session) implements InterposerEvent {}

    private static Inet4Address addressOf(long connection) {
        // A literal without dots is the address as one number.
        return Inet4Address.ofLiteral(Integer.toUnsignedString((int) (connection >>> Short.SIZE)));
    }

    /** Decodes a {@code struct event} of {@code native/interposer/shared.h}; empty if its kind is unknown. */
    static Optional<InterposerEvent> of(long kind, long connection, long value, long serial) {
        return switch ((int) kind) {
            case 1 -> Optional.of(new DeletionDeferred(connection, value, serial));
            case 2 -> Optional.of(new DeletionFinished(connection, value));
            case 3 -> Optional.of(new RegistrationStopped(connection, value));
            case 4 -> Optional.of(new RegistrationRefused(connection));
            case 5 ->
                Optional.of(new RegistrationHeld(
                        connection,
                        new SocketName((int) (value >>> Character.SIZE), (char) value).toSocketAddress(),
                        serial));
            case 6 -> Optional.of(new SessionRemoved(addressOf(connection), value));
            default -> Optional.empty();
        };
    }
}
