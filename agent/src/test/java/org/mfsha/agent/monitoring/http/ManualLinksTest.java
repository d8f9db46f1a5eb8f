package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class ManualLinksTest {
    private static final Pattern LOCAL_LINK = Pattern.compile("<a href=\"([^\":#]+)[\"#]");

    @Test
    void everyLocalLinkOfTheServedManualOpens() {
        var manual = new Manual();
        Set<String> seen = new HashSet<>();
        Deque<String> pending = new ArrayDeque<>(List.of("/README.md"));
        while (!pending.isEmpty()) {
            String path = pending.remove();
            if (!path.equals("/") && seen.add(path)) { // The root is the status page.
                assertThat(manual.find(path)).as(path).isPresent();
                LOCAL_LINK
                        .matcher(manual.find(path).orElseThrow().body())
                        .results()
                        .forEach(link -> pending.add(
                                URI.create(path).resolve(link.group(1)).getPath()));
            }
        }
        assertThat(seen).contains("/docs/guide/backup.md", "/native/README.md");
    }
}
