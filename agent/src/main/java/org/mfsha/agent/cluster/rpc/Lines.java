package org.mfsha.agent.cluster.rpc;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.jr.ob.JSON;

/** Reads, writes and parses the single UTF-8 lines that the control protocol uses. */
final class Lines {
    private Lines() {}

    static String read(ReadableByteChannel channel, int maxBytes) throws IOException {
        return new LineReader(channel, maxBytes).next();
    }

    static void write(WritableByteChannel channel, String line) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap((line + "\n").getBytes(StandardCharsets.UTF_8));
        while (buffer.hasRemaining()) {
            channel.write(buffer);
        }
    }

    /** Parses a line as a JSON object. Returns empty for any other text, including other JSON values. */
    static Optional<Map<String, Object>> parseObject(String line) {
        try {
            return JSON.std.anyFrom(line) instanceof Map<?, ?> members ? Optional.of(copy(members)) : Optional.empty();
        } catch (JacksonException e) {
            return Optional.empty();
        }
    }

    private static Map<String, Object> copy(Map<?, ?> members) {
        Map<String, Object> copy = new LinkedHashMap<>();
        members.forEach((name, value) -> copy.put(String.valueOf(name), value));
        return copy;
    }
}
