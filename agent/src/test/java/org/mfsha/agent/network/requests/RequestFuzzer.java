package org.mfsha.agent.network.requests;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.mfsha.agent.network.messages.MessageTypes;
import org.mfsha.agent.network.messages.PeerCodec;

/** Fuzzes the bodies and replies of all requests between agents. The first byte selects the type. */
public final class RequestFuzzer {
    private static final List<Class<?>> TYPES = MessageTypes.roots();

    private RequestFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length > 0) {
            try {
                PeerCodec.decode(
                        TYPES.get(Byte.toUnsignedInt(input[0]) % TYPES.size()),
                        Arrays.copyOfRange(input, 1, input.length));
            } catch (IOException _) {
                // Invalid input may cause only this exception.
            }
        }
    }
}
