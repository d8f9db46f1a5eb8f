package org.mfsha.agent.monitoring.http;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.mfsha.node.status.RecordJson;

/**
 * An HTTP response.
 *
 * @param status the HTTP status code
 * @param contentType the content type
 * @param content the body; several connections may share it, so its position must not be changed
 * @param headers the headers other than {@code Content-Length} and {@code Content-Type}
 */
record Response(int status, String contentType, ByteBuffer content, Map<String, String> headers) {
    static final int OK = 200;
    static final int TEMPORARY_REDIRECT = 307;
    static final int BAD_REQUEST = 400;
    static final int NOT_FOUND = 404;
    static final int METHOD_NOT_ALLOWED = 405;
    static final int INTERNAL_ERROR = 500;
    static final int UNAVAILABLE = 503;

    Response {
        headers = Map.copyOf(headers);
    }

    /** Creates a response without further headers, whose body is encoded in UTF-8. */
    Response(int status, String contentType, String body) {
        this(status, contentType, ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)), Map.of());
    }

    /** Returns the body as text. */
    String body() {
        return StandardCharsets.UTF_8.decode(content.duplicate()).toString();
    }

    /** Returns a plain text response with a one-line message. */
    static Response text(int status, String message) {
        return new Response(status, "text/plain; charset=utf-8", message + "\n");
    }

    /** Returns a JSON response. The value may consist of maps, lists, strings, numbers and booleans. */
    static Response json(Object value) {
        return new Response(OK, "application/json", RecordJson.toLine(value) + "\n");
    }

    /** Returns a copy with an additional header. */
    Response withHeader(String name, String value) {
        Map<String, String> extended = new HashMap<>(headers);
        extended.put(name, value);
        return new Response(status, contentType, content, extended);
    }
}
