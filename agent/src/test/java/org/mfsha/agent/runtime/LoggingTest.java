package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import org.mfsha.node.testing.ChildJvm;

final class LoggingTest {
    @Test
    void everyJournalLineHasThePriorityOfItsMessage() {
        var record = new LogRecord(Level.SEVERE, "epoch {0} failed");
        record.setParameters(new Object[] {7});
        record.setThrown(new IOException("disk"));

        assertThat(new Logging(true).format(record).lines())
                .startsWith("<3>ERROR epoch 7 failed", "<3>java.io.IOException: disk")
                .allMatch(line -> line.startsWith("<3>"));
        assertThat(new Logging(true).format(new LogRecord(Level.WARNING, "w"))).isEqualTo("<4>WARNING w\n");
    }

    @Test
    void linesOutsideTheJournalHaveATimestamp() {
        assertThat(new Logging(false).format(new LogRecord(Level.FINE, "d"))).matches("20\\S+ DEBUG d\n");
    }

    @Test
    void printsIntegersWithoutGroupingSeparators() {
        var record = new LogRecord(Level.INFO, "pid {0}, version {1}");
        record.setParameters(new Object[] {12_345, 1_234_567L});

        assertThat(new Logging(true).format(record)).isEqualTo("<6>INFO pid 12345, version 1234567\n");
    }

    @Test
    void quotedTextCannotControlTheTerminal() {
        var record = new LogRecord(Level.WARNING, "file \u001b[2J\r\u202e");

        assertThat(new Logging(true).format(record)).isEqualTo("<4>WARNING file ?[2J??\n");
        assertThat(new Logging(false).format(record)).endsWith(" WARNING file ?[2J??\n");
    }

    @Test
    void shutdownHookCanLogAfterTheLogManagerHasResetAllLoggers() throws Exception {
        assertThat(ChildJvm.run("exec", LogsAtShutdown.class)).containsOnlyOnce("DEBUG shutting down");
    }

    static final class LogsAtShutdown {
        private LogsAtShutdown() {}

        public static void main(String[] arguments) {
            LogWriter writer = Logging.install(System.Logger.Level.DEBUG);
            System.Logger log = System.getLogger(Agent.class.getName());
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                LogManager.getLogManager().reset(); // The log manager's own hook does this, at an unknown time.
                log.log(System.Logger.Level.DEBUG, "shutting down");
                writer.flush();
            }));
        }
    }
}
