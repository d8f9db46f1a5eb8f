package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Framer;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Fuzzes the recovery proxy with two clients and a master. The input is a sequence of steps: an action, a length, and
 * that many bytes. Invalid traffic may only close its connection, and no request may outlive its connection.
 */
public final class ProxyFuzzer {
    private static final List<Registration.Progress> PROGRESS = List.of(
            Scenario.NO_CHUNKSERVER,
            Scenario.CONNECTED,
            Scenario.REGISTERING,
            Scenario.FINISHED,
            Scenario.CHUNKSERVER_ABSENT);

    /** Nearly all messages between a client and the master have one of the 512 types from this one on. */
    private static final int FIRST_TYPE = 400;

    private final Scenario scenario =
            new Scenario(Map.of(1L, Set.of(1L, 2L)), Scenario.openWrite(1, 1, false), Scenario.openWrite(2, 1, true));
    private final Connection[] connections = {
        new Connection(scenario.reconnect(1)), new Connection(scenario.reconnect(2))
    };

    private ProxyFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        new ProxyFuzzer().run(ByteBuffer.wrap(input));
    }

    private void run(ByteBuffer input) {
        while (input.remaining() >= 3) {
            int action = Byte.toUnsignedInt(input.get());
            int argument = Byte.toUnsignedInt(input.get());
            byte[] bytes = new byte[Math.min(Byte.toUnsignedInt(input.get()), input.remaining())];
            input.get(bytes);
            try {
                step(action / 2 % 8, action % 2, argument, bytes);
            } catch (ProtocolException _) {
                replace(action % 2, false, argument);
            }
        }
        for (Connection connection : connections) {
            connection.close();
        }
        assertThat(scenario.policy.delayedRequests()).isZero();
    }

    private void step(int action, int index, int argument, byte[] bytes) throws ProtocolException {
        Connection connection = connections[index];
        if (action < 4 && connection.mount.handedOver) {
            return;
        }
        switch (action) {
            case 0 -> connection.requests.feed(frame(FIRST_TYPE + 2 * argument, bytes));
            case 1 -> connection.replies.feed(frame(FIRST_TYPE + 2 * argument + 1, bytes));
            case 2 -> connection.requests.feed(ByteBuffer.wrap(bytes));
            case 3 -> connection.replies.feed(ByteBuffer.wrap(bytes));
            case 4 -> {
                scenario.now += Duration.ofMillis(2L * argument * argument).toNanos();
                scenario.advance(0);
            }
            case 5 -> scenario.registration(PROGRESS.get(argument % PROGRESS.size()));
            case 6 -> replace(index, argument > 3, argument % 3 + 1);
            default -> report(argument % 4, argument / 4 % 3 + 1);
        }
        assertThat(scenario.policy.pendingWork(scenario.now)).doesNotContain("");
    }

    private void report(int event, long session) {
        switch (event) {
            case 0 -> scenario.policy.startHandover(scenario.now);
            case 1 -> scenario.policy.appended(session, 1, scenario.now);
            case 2 -> scenario.policy.mountEnded(session, scenario.now);
            default ->
                assertThat(scenario.policy.absentMounts(scenario.now).mounts())
                        .flatMap(AbsentMounts.Mount::overtakenFiles)
                        .hasSizeLessThanOrEqualTo(AbsentMounts.MAX_FILES);
        }
    }

    private void replace(int index, boolean reconnects, long session) {
        connections[index].close();
        int code = reconnects ? ClientPackets.RECONNECT : ClientPackets.NEW_SESSION;
        connections[index] =
                new Connection(scenario.new Mount(new ClientSession(session, code, new MooseVersion(4, 59, 2), 0)));
    }

    private static ByteBuffer frame(int type, byte[] payload) {
        return ByteBuffer.allocate(8 + payload.length)
                .putInt(type)
                .putInt(payload.length)
                .put(payload)
                .flip();
    }

    private final class Connection {
        final Scenario.Mount mount;
        final Framer requests = new Framer(Framer.MAX_REQUEST_BYTES, new Direction(true));
        final Framer replies = new Framer(Integer.MAX_VALUE, new Direction(false));

        Connection(Scenario.Mount mount) {
            this.mount = mount;
        }

        void close() {
            if (!mount.handedOver) {
                scenario.policy.close(mount.client, scenario.now);
            }
        }

        private final class Direction implements Framer.Sink {
            private final boolean fromClient;

            Direction(boolean fromClient) {
                this.fromClient = fromClient;
            }

            @Override
            public void message(Packet packet) throws ProtocolException {
                if (fromClient) {
                    scenario.policy.onRequest(mount.client, packet, scenario.now);
                } else {
                    mount.masterSends(packet);
                }
            }

            @Override
            public void streamStarts(int type, int id) throws ProtocolException {
                if (fromClient) {
                    scenario.policy.onLongRequest(mount.client, type, id, scenario.now);
                }
            }

            @Override
            public void streamBytes(ByteBuffer bytes) {}

            @Override
            public void streamEnds(int id) {
                if (!fromClient) {
                    scenario.policy.onLongReply(mount.client, id, scenario.now);
                }
            }
        }
    }
}
