package org.mfsha.agent.monitoring.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collection;
import java.util.Optional;

/**
 * Assembles the web pages from their resources. Each is a single HTML document with an inlined style sheet, and has a
 * Content Security Policy that allows nothing but its own parts.
 */
final class Pages {
    private Pages() {}

    /**
     * Returns the status page, which may connect only to the cluster's agents.
     *
     * @param agents the base URLs of the agents, as {@code http://ADDRESS:PORT}
     */
    static Response statusPage(Collection<String> agents) {
        String script = "\n" + read("page.js");
        return page(
                read("page.html").replace("<script src=\"page.js\"></script>", "<script>" + script + "</script>"),
                "script-src 'sha256-" + hash(script) + "'; img-src data:; connect-src 'self' "
                        + String.join(" ", agents));
    }

    /** Returns a page of the manual with the given HTML as its content. It can run no script. */
    static Response manualPage(String article) {
        return page(read("manual.html").replace("<article>", "<article>" + article), "img-src 'self' data:");
    }

    private static Response page(String html, String permissions) {
        String style = "\n" + read("page.css");
        String policy = String.join(
                "; ",
                "default-src 'none'",
                "style-src 'sha256-" + hash(style) + "'",
                permissions,
                "base-uri 'none'",
                "form-action 'none'",
                "frame-ancestors 'none'",
                "require-trusted-types-for 'script'");
        String document = html.replace("<link rel=\"stylesheet\" href=\"page.css\">", "<style>" + style + "</style>");
        return new Response(Response.OK, "text/html; charset=utf-8", document)
                .withHeader("Content-Security-Policy", policy)
                .withHeader("Referrer-Policy", "no-referrer");
    }

    /** Returns the content of a resource of this package; empty if it does not exist. */
    static Optional<byte[]> find(String name) {
        try (InputStream file = Pages.class.getResourceAsStream(name)) {
            return file == null ? Optional.empty() : Optional.of(file.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the bundled resource " + name, e);
        }
    }

    private static String read(String name) {
        return new String(find(name).orElseThrow(), StandardCharsets.UTF_8);
    }

    private static String hash(String text) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return Base64.getEncoder().encodeToString(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available, although every Java runtime must provide it", e);
        }
    }
}
