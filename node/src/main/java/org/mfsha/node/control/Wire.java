package org.mfsha.node.control;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.node.status.RecordJson;

/** Encodes and decodes the lines of the RPC format, which the package documentation describes. Thread-safe. */
public final class Wire {
    private static final int MAX_REPLY_BYTES = 16 * 1024 * 1024;
    private static final String OK = "ok";
    static final String RESULT = "result";
    private static final String FACTS = "facts";
    private static final String ERROR = "error";
    private static final String PROGRESS = "progress";

    /** The members of a request that precede the arguments. */
    record Header(String operation, Optional<Boolean> progress, Optional<String> origin) {}

    /** Supplies the lines of a reply. */
    @FunctionalInterface
    public interface LineSource {
        String next() throws IOException;
    }

    private Wire() {}

    /** Returns the lines of a reply that arrives on a socket. */
    static LineSource linesOf(InputStream stream) {
        var in = new BufferedInputStream(stream);
        return () -> readLine(in, MAX_REPLY_BYTES);
    }

    /** Returns the line that requests an operation. */
    public static <Q extends Record> String request(OperationType<Q, ?> type, Q request, Caller caller) {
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
    public static <R> R readReply(OperationType<?, R> type, LineSource lines, Caller caller)
            throws IOException, OperationException {
        try {
            Map<?, ?> reply = parse(lines.next());
            while (reply.containsKey(PROGRESS)) {
                caller.progress(RecordJson.read(String.class, reply.get(PROGRESS)));
                reply = parse(lines.next());
            }
            if (!Boolean.TRUE.equals(reply.get(OK))) {
                throw new OperationException(outcome(reply, ERROR));
            }
            return type.resultReader().apply(reply);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the outcome in a reply whose message is the member with the given name. */
    static Outcome outcome(Map<?, ?> reply, String name) {
        Map<String, Object> facts = new LinkedHashMap<>();
        if (reply.get(FACTS) instanceof Map<?, ?> members) {
            members.forEach((key, value) -> facts.put(String.valueOf(key), value));
        }
        return new Outcome(RecordJson.read(String.class, reply.get(name)), facts);
    }

    static String progress(String message) {
        return line(Map.of(PROGRESS, message));
    }

    static String success(Object result) {
        return reply(true, RESULT, result);
    }

    static String failure(String message) {
        return reply(false, ERROR, message);
    }

    static String failure(Outcome refusal) {
        return reply(false, ERROR, refusal);
    }

    private static String reply(boolean ok, String name, Object value) {
        Map<String, Object> members = new LinkedHashMap<>(); // The hook client depends on the order.
        members.put(OK, ok);
        if (value instanceof Outcome(String message, Map<String, Object> facts)) {
            members.put(name, message);
            if (!facts.isEmpty()) {
                members.put(FACTS, facts);
            }
        } else {
            members.put(name, value);
        }
        return line(members);
    }

    private static String line(Map<String, ?> members) {
        return RecordJson.toLine(members) + "\n";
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
            if (RecordJson.parse(Object.class, line) instanceof Map<?, ?> members) {
                return members;
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(error, e);
        }
        throw new IllegalArgumentException(error);
    }
}
