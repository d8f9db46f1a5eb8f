package org.mfsha.agent.network.crypto;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.Optional;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.messages.PeerMessage;
import org.mfsha.node.key.ClusterKey;

/** Fuzzes the datagrams between agents: as they arrive from any host, and after the decryption. */
public final class PeerMessageFuzzer {
    private static final KeyRing KEYS = KeyRing.of(new ClusterKey(new byte[32]));
    private static final SecureRandom RANDOM = new SecureRandom();

    private PeerMessageFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) throws IOException {
        var receiver = new DatagramSecurity(KEYS, "m1", 1, RANDOM);
        assertThat(receiver.decrypt(input, input.length, Optional.of(InetAddress.getLoopbackAddress()), 0))
                .isInstanceOf(DecryptResult.Rejected.class);

        PeerMessage message;
        try {
            message = PeerCodec.decode(input);
        } catch (IOException _) {
            return; // Invalid input.
        }
        // An agent includes parts of received messages in its own.
        byte[] encoded = PeerCodec.encode(message);
        assertThat(PeerCodec.encode(PeerCodec.decode(encoded))).isEqualTo(encoded);
    }
}
