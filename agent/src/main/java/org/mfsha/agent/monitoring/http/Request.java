package org.mfsha.agent.monitoring.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The parts of an HTTP request that the server uses.
 *
 * @param method the HTTP method in upper case
 * @param path the path without the query string
 * @param query the decoded query parameters; if a name is repeated, the last value is used
 * @param canonicalUrl the full URL of the request, with this host's IP address in place of the host name
 * @param host the {@code Host} header, which may include a port
 * @param origin the {@code Origin} header, which a browser sets to the origin of the requesting page
 */
record Request(
        String method,
        String path,
        Map<String, String> query,
        String canonicalUrl,
        Optional<String> host,
        Optional<String> origin) {
    Request {
        query = Map.copyOf(query);
    }

    /**
     * Creates the request for a target that arrived at the given local address.
     *
     * @throws IllegalArgumentException if the target is not correctly encoded
     */
    static Request of(
            String method, String target, InetSocketAddress local, Optional<String> host, Optional<String> origin) {
        var uri = new QueryStringDecoder(URI.create(URI.create(target).toASCIIString()));
        Map<String, String> query = new HashMap<>();
        uri.parameters().forEach((name, values) -> query.put(name, values.getLast()));
        String url = "http://" + NetUtil.toSocketAddressString(local) + uri.uri();
        return new Request(method, uri.rawPath(), query, url, host, origin);
    }

    /**
     * Returns the value of a numeric query parameter, or empty if the parameter is absent.
     *
     * @throws IllegalArgumentException if the value is not a non-negative integer
     */
    Optional<Long> numberParameter(String name) {
        Optional<String> text = Optional.ofNullable(query.get(name));
        if (text.isPresent() && !text.get().matches("\\d{1,18}")) {
            throw new IllegalArgumentException("invalid parameter " + name + "=" + text.get()
                    + ": expected a non-negative integer, for example " + name + "=1000");
        }
        return text.map(Long::parseLong);
    }
}
