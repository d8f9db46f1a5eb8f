package org.mfsha.agent.monitoring.http;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.commonmark.Extension;
import org.commonmark.ext.gfm.tables.TablesExtension;
import org.commonmark.ext.heading.anchor.HeadingAnchorExtension;
import org.commonmark.node.Link;
import org.commonmark.parser.Parser;
import org.commonmark.renderer.html.HtmlRenderer;

/**
 * Serves the documents of this release as web pages, so that the status page can link to them without the internet.
 * Each has its path in the sources, so the links between them need no change. Not thread-safe.
 */
final class Manual {
    /** Admits no {@code ..}, and no resource other than the documents and their pictures. */
    private static final Pattern PATH = Pattern.compile("(/[\\w-]{1,64}){1,4}\\.(md|svg|png)");

    /** Holds only pages that exist, so it cannot grow beyond the size of the manual. */
    private final Map<String, Response> loaded = new HashMap<>();

    /** Returns the page or picture at a path such as {@code /docs/guide/backup.md}; empty if there is none. */
    Optional<Response> find(String path) {
        return PATH.matcher(path).matches()
                ? Optional.ofNullable(
                        loaded.computeIfAbsent(path, _ -> load(path).orElse(null)))
                : Optional.empty();
    }

    private static Optional<Response> load(String path) {
        return Pages.find("manual" + path).map(content -> {
            if (path.endsWith(".md")) {
                return render(path, new String(content, StandardCharsets.UTF_8));
            }
            String type = path.endsWith(".svg") ? "image/svg+xml" : "image/png";
            return new Response(Response.OK, type, ByteBuffer.wrap(content), Map.of());
        });
    }

    private static Response render(String path, String markdown) {
        List<Extension> extensions = List.of(TablesExtension.create(), HeadingAnchorExtension.create());
        String article = HtmlRenderer.builder()
                .extensions(extensions)
                .attributeProviderFactory(_ -> (node, _, attributes) -> {
                    if (node instanceof Link link && !canOpen(path, link.getDestination())) {
                        attributes.remove("href");
                    }
                })
                .build()
                .render(Parser.builder().extensions(extensions).build().parse(markdown));
        return Pages.manualPage(article);
    }

    /** Returns false for a link to a file of the sources that the manual does not include, such as an example. */
    private static boolean canOpen(String page, String destination) {
        String file = destination.replaceFirst("#.*", "");
        if (file.isEmpty() || file.contains(":")) {
            return true;
        }
        String target = Path.of(page).resolveSibling(file).normalize().toString();
        return PATH.matcher(target).matches() && Pages.find("manual" + target).isPresent();
    }
}
