package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MasterLogTest {
    @Test
    void logsWriteFailureOnlyOnce(@TempDir Path directory) {
        List<String> messages = new ArrayList<>();
        var listener = new Handler() {
            @Override
            public void publish(LogRecord message) {
                messages.add(new SimpleFormatter().formatMessage(message));
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        Logger log = Logger.getLogger(MasterLog.class.getName());
        log.addHandler(listener);
        try {
            var file = new MasterLog(directory.resolve("gone/log"), 1_000);
            file.add("one");
            file.add("two");
        } finally {
            log.removeHandler(listener);
        }
        assertThat(messages)
                .singleElement()
                .asString()
                .startsWith(
                        "could not write the output of mfsmaster to its log file: java.nio.file.NoSuchFileException: "
                                + directory);
    }

    @Test
    void fileNamesInTheLogCannotControlTheTerminal(@TempDir Path directory) throws IOException {
        byte[] output = "file 7: \u00e4\u001b[2J\u202e".getBytes(StandardCharsets.UTF_8);

        new MasterLog(directory.resolve("log"), 1_000).add(new String(output, StandardCharsets.ISO_8859_1));

        assertThat(Files.readString(directory.resolve("log"))).isEqualTo("file 7: \u00e4?[2J?\n");
    }
}
