package org.mfsha.agent.monitoring.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Collection;
import java.util.Objects;

/**
 * The web status page. It is served as a single HTML document, into which the style sheet and the script are inlined.
 *
 * @param html the complete document
 * @param policy the Content Security Policy, which allows only this script and style sheet, and connections only to the
 *     cluster's agents
 */
record StatusPage(String html, String policy) {
    /**
     * Assembles the page from its resources and computes its Content Security Policy.
     *
     * @param agents the base URLs of the agents, as {@code http://ADDRESS:PORT}
     */
    static StatusPage load(Collection<String> agents) {
        String html = read("page.html")
                .replace("<link rel=\"stylesheet\" href=\"page.css\">", "<style>\n" + read("page.css") + "</style>")
                .replace("<script src=\"page.js\"></script>", "<script>\n" + read("page.js") + "</script>");
        String policy = String.join(
                "; ",
                "default-src 'none'",
                "script-src 'sha256-" + hash(elementContent(html, "script")) + "'",
                "style-src 'sha256-" + hash(elementContent(html, "style")) + "'",
                "img-src data:",
                "connect-src 'self' " + String.join(" ", agents),
                "base-uri 'none'",
                "form-action 'none'",
                "frame-ancestors 'none'",
                "require-trusted-types-for 'script'");
        return new StatusPage(html, policy);
    }

    Response toResponse() {
        return new Response(Response.OK, "text/html; charset=utf-8", html)
                .withHeader("Content-Security-Policy", policy)
                .withHeader("Referrer-Policy", "no-referrer");
    }

    private static String read(String name) {
        try (InputStream file = Objects.requireNonNull(StatusPage.class.getResourceAsStream(name), name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("could not read the bundled resource " + name, e);
        }
    }

    private static String elementContent(String html, String tag) {
        String startTag = "<" + tag + ">";
        return html.substring(html.indexOf(startTag) + startTag.length(), html.indexOf("</" + tag + ">"));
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
