package org.mfsha.agent.standby.stream;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.mfsha.core.NodeId;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;

/** Fuzzes another agent's reply to a request for changelog entries. It may cause only IOException. */
public final class LogFetchFuzzer {
    private LogFetchFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        try {
            new LogFetchClient((_, _, _) -> new ByteArrayInputStream(input), new ReplyRecords())
                    .fetch(new NodeId("m2"), 1)
                    .isServingLogOf(1);
        } catch (IOException _) {
            // Invalid input.
        }
    }
}
