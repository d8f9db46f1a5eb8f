package org.mfsha.agent.cluster.rpc;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.status.RecordJson;
import tools.jackson.core.JacksonException;
import tools.jackson.jr.ob.JSON;

/** Encodes and decodes the lines of the RPC format, which the package documentation describes. Thread-safe. */
public final class Wire {
    private static final int MAX_REPLY_BYTES = 16 * 1024 * 1024;
    private static final String OK = "ok";
    private static final String RESULT = "result";
    private static final String ERROR = "error";
    private static final String PROGRESS = "progress";

    /** The members of a request that precede the arguments. */
    record Header(String operation, Optional<Boolean> progress, Optional<String> origin) {}

    private Wire() {}

    /** Returns the line that requests an operation. */
    public static <Q extends Record> byte[] request(OperationType<Q, ?> type, Q request, Caller caller) {
        var header = new Header(
                type.name(),
                caller.listener().map(_ -> true),
                Optional.of(caller.origin()).filter(origin -> !origin.isEmpty()));
        Map<String, Object> members = new LinkedHashMap<>(RecordJson.toMap(header));
        members.putAll(RecordJson.toMap(request));
        return line(members);
    }

    /**
     * Reads a reply, and passes the progress messages that precede it to the caller.
     *
     * @throws OperationException with the server's message, if the operation failed
     * @throws IOException if the reply is truncated or invalid
     */
    public static <R> R readReply(OperationType<?, R> type, InputStream stream, Caller caller)
            throws IOException, OperationException {
        var in = new BufferedInputStream(stream);
        try {
            Map<?, ?> reply = parse(readLine(in, MAX_REPLY_BYTES));
            while (reply.containsKey(PROGRESS)) {
                caller.progress(RecordJson.readText(reply.get(PROGRESS)));
                reply = parse(readLine(in, MAX_REPLY_BYTES));
            }
            if (!Boolean.TRUE.equals(reply.get(OK))) {
                throw new OperationException(RecordJson.readText(reply.get(ERROR)));
            }
            return type.resultReader().apply(reply.get(RESULT));
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    static byte[] progress(String message) {
        return line(Map.of(PROGRESS, message));
    }

    static byte[] success(Object result) {
        return reply(true, RESULT, RecordJson.toJsonValue(result));
    }

    static byte[] failure(String message) {
        return reply(false, ERROR, message);
    }

    private static byte[] reply(boolean ok, String name, Object value) {
        Map<String, Object> members = new LinkedHashMap<>(); // The hook client depends on the order.
        members.put(OK, ok);
        members.put(name, value);
        return line(members);
    }

    private static byte[] line(Map<String, ?> members) {
        return (JSON.std.asString(members) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the next line, without the newline. Reads single bytes, so the stream should be buffered.
     *
     * @throws ProtocolException if the line is too long or is not terminated
     */
    static String readLine(InputStream in, int maxBytes) throws IOException {
        var line = new ByteArrayOutputStream();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new ProtocolException("connection closed before the end of the line");
            }
            if (line.size() == maxBytes) {
                throw new ProtocolException("line exceeds " + maxBytes + " bytes");
            }
            line.write(next);
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    /**
     * Parses a line.
     *
     * @throws IllegalArgumentException if it is not a JSON object
     */
    static Map<?, ?> parse(String line) {
        String error = "expected a JSON object on a single line";
        try {
            if (JSON.std.anyFrom(line) instanceof Map<?, ?> members) {
                return members;
            }
        } catch (JacksonException e) {
            throw new IllegalArgumentException(error, e);
        }
        throw new IllegalArgumentException(error);
    }
}
