package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.node.testing.Await;

final class LogWriterTest {
    private static final int MESSAGES = 3_000;
    private static final String PADDING = " ".repeat(1_000);

    @Test
    @Timeout(60)
    void unreadPipeBlocksNoCallerAndEachMessageIsWrittenOrCounted() throws IOException {
        Pipe pipe = Pipe.open();
        try (var out = new PrintStream(Channels.newOutputStream(pipe.sink()), false, StandardCharsets.UTF_8);
                var in = new BufferedReader(Channels.newReader(pipe.source(), StandardCharsets.UTF_8))) {
            LogWriter writer = LogWriter.start(out, new Logging(true), Duration.ofMillis(50));

            for (int i = 0; i < MESSAGES; i++) {
                writer.publish(new LogRecord(Level.INFO, i + PADDING));
            }
            Await.until("the problem", () -> writer.problem().isPresent());

            int written = 0;
            String line = in.readLine();
            for (; line.equals("<6>INFO " + written + PADDING); line = in.readLine()) {
                written++;
            }
            assertThat(line).startsWith("<4>WARNING dropped " + (MESSAGES - written) + " log messages");
            writer.publish(new LogRecord(Level.INFO, "later"));
            assertThat(in.readLine()).isEqualTo("<6>INFO later");
            Await.until("the end of the problem", () -> writer.problem().isEmpty());
        }
    }
}
