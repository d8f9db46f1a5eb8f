package org.mfsha.lab.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CaptureParserTest {
    private static final String M1_MAC = "0a:00:00:00:00:01";
    private static final String M2_MAC = "0a:00:00:00:00:02";

    private static final String CLIENT_MAC = "0a:00:00:00:00:09";

    @TempDir
    private Path directory;

    private Path capture;
    private CaptureParser parser;

    @BeforeEach
    void setUp() throws IOException {
        capture = Files.writeString(
                directory.resolve("wire"), "listening on br0, link-type EN10MB (Ethernet), snapshot length 80 bytes\n");
        parser = new CaptureParser(capture, Map.of(M1_MAC, "m1", M2_MAC, "m2"));
    }

    @Test
    void collapsesConsecutiveRepliesFromSameServer() throws IOException {
        append(exchange(1, M1_MAC) + exchange(2, M1_MAC) + exchange(3, M2_MAC) + exchange(4, M1_MAC));

        assertThat(parser.served()).containsExactly("m1", "m2", "m1");
    }

    @Test
    void ignoresLateReplyFromPreviousServer() throws IOException {
        append(exchange(1, M1_MAC) + exchange(2, M2_MAC) + reply("3.5", M1_MAC, 13));

        assertThat(parser.served()).containsExactly("m1", "m2");
    }

    @Test
    void ignoresTcpAckWithoutPayload() throws IOException {
        append(exchange(1, M1_MAC) + request("2.4", M2_MAC) + reply("2.5", M2_MAC, 0));

        assertThat(parser.served()).containsExactly("m1");
    }

    @Test
    void readsCaptureIncrementallyAndBuffersPartialLine() throws IOException {
        String second = exchange(2, M2_MAC);
        append(exchange(1, M1_MAC) + second.substring(0, 20));
        assertThat(parser.served()).containsExactly("m1");

        append(second.substring(20));
        assertThat(parser.served()).containsExactly("m1", "m2");
    }

    @Test
    void identifiesUnknownServerByMacAddress() throws IOException {
        append(exchange(1, "0a:00:00:00:00:03"));

        assertThat(parser.served()).containsExactly("0a:00:00:00:00:03");
    }

    private void append(String text) throws IOException {
        Files.writeString(capture, text, StandardOpenOption.APPEND);
    }

    /** Returns the capture lines of a client request and its reply in the given second. */
    private static String exchange(int second, String server) {
        return request(second + ".4", server) + reply(second + ".5", server, 26);
    }

    private static String request(String time, String to) {
        return time + " " + CLIENT_MAC + " > " + to
                + ", IPv4, length 92: 10.77.0.71.40000 > 10.77.0.100.9421: tcp 26\n";
    }

    private static String reply(String time, String from, int bytes) {
        return time + " " + from + " > " + CLIENT_MAC + ", IPv4, length 80: 10.77.0.100.9421 > 10.77.0.71.40000: tcp "
                + bytes + "\n";
    }
}
