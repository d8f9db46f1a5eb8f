package org.mfsha.agent.monitoring.http;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses one HTTP/1 request without a body and formats the response (RFC 9112). The connection is closed after the
 * response.
 */
final class HttpConnection {
    private static final Logger LOG = System.getLogger(HttpConnection.class.getName());
    private static final int MAX_HEAD_BYTES = 16 * 1024;
    private static final Pattern REQUEST_LINE = Pattern.compile("([A-Z]+) ([!-~]+) HTTP/1\\.[01]");
    private static final Map<Integer, String> REASONS = Map.of(
            Response.OK, "OK",
            Response.TEMPORARY_REDIRECT, "Temporary Redirect",
            Response.BAD_REQUEST, "Bad Request",
            Response.NOT_FOUND, "Not Found",
            Response.METHOD_NOT_ALLOWED, "Method Not Allowed",
            Response.INTERNAL_ERROR, "Internal Server Error",
            Response.UNAVAILABLE, "Service Unavailable");

    private HttpConnection() {}

    /**
     * Reads the request line and the header fields.
     *
     * @throws IOException if the stream ends before the end of the header, or the header is too long
     */
    static List<String> readHead(InputStream stream) throws IOException {
        var in = new BufferedInputStream(stream);
        var head = new StringBuilder();
        for (int next = in.read(), count = 0; next >= 0 && count < MAX_HEAD_BYTES; next = in.read(), count++) {
            if (next == '\n' && !head.isEmpty() && head.charAt(head.length() - 1) == '\n') {
                return head.toString().lines().toList();
            }
            if (next != '\r') {
                head.append((char) next);
            }
        }
        throw new IOException("the request is incomplete or longer than " + MAX_HEAD_BYTES + " bytes");
    }

    /** Handles a request that arrived at the given local address, and returns the serialized response. */
    static byte[] respond(List<String> head, InetSocketAddress local, Routes routes) {
        Matcher line = REQUEST_LINE.matcher(head.getFirst());
        if (!line.matches()) {
            return format(Response.text(Response.BAD_REQUEST, "invalid HTTP/1 request line"), "GET");
        }
        String method = line.group(1);
        try {
            return format(routes.handle(request(method, new URI(line.group(2)), head, local)), method);
        } catch (URISyntaxException | IllegalArgumentException _) {
            return format(Response.text(Response.BAD_REQUEST, "the request target is not correctly encoded"), method);
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "could not handle HTTP request: " + head.getFirst(), e);
            return format(Response.text(Response.INTERNAL_ERROR, "internal error: see the agent's log"), method);
        }
    }

    private static Request request(String method, URI uri, List<String> head, InetSocketAddress local) {
        String path = Optional.ofNullable(uri.getRawPath()).orElse("");
        Optional<String> query = Optional.ofNullable(uri.getRawQuery());
        return new Request(
                method,
                path,
                Request.parseQuery(query.orElse("")),
                "http://" + local.getAddress().getHostAddress() + ":" + local.getPort() + path
                        + query.map(text -> "?" + text).orElse(""),
                field(head, "host:"),
                field(head, "origin:"));
    }

    private static Optional<String> field(List<String> head, String prefix) {
        return head.stream()
                .filter(line -> line.toLowerCase(Locale.ROOT).startsWith(prefix))
                .map(line -> line.substring(prefix.length()).strip())
                .findFirst();
    }

    private static byte[] format(Response response, String method) {
        String content = method.equals("OPTIONS") ? "" : response.body();
        Map<String, String> fields = new TreeMap<>(response.headers());
        fields.put("Content-Type", response.contentType());
        fields.put("Content-Length", Integer.toString(content.getBytes(StandardCharsets.UTF_8).length));
        fields.put("X-Content-Type-Options", "nosniff");
        fields.put("Cache-Control", "no-store");
        fields.put("Vary", "Origin");
        fields.put("Connection", "close");
        var builder = new StringBuilder(
                "HTTP/1.1 " + response.status() + " " + REASONS.getOrDefault(response.status(), "") + "\r\n");
        fields.forEach((name, value) -> builder.append(name + ": " + value + "\r\n"));
        return builder.append("\r\n")
                .append(method.equals("HEAD") ? "" : content)
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }
}
