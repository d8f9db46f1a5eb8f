package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class StatusPageTest {
    private static final Pattern CODE = Pattern.compile("(?s)<(script|style)>(.*?)</\\1>");

    private final Response page = Pages.statusPage(List.of("http://10.77.0.11:9431"));
    private final String policy = page.headers().get("Content-Security-Policy");

    @Test
    void contentSecurityPolicyAllowsOnlyEmbeddedScriptAndStyle() throws Exception {
        int parts = 0;
        for (Matcher code = CODE.matcher(page.body()); code.find(); parts++) {
            byte[] hash =
                    MessageDigest.getInstance("SHA-256").digest(code.group(2).getBytes(StandardCharsets.UTF_8));
            assertThat(policy)
                    .contains(code.group(1) + "-src 'sha256-"
                            + Base64.getEncoder().encodeToString(hash) + "'");
        }
        assertThat(parts).isEqualTo(2);
        assertThat(policy).startsWith("default-src 'none'; ").doesNotContain("unsafe");
    }

    @Test
    void connectsOnlyToClusterAgents() {
        assertThat(policy).contains("connect-src 'self' http://10.77.0.11:9431;");
        assertThat(page.body().replace("http://www.w3.org/2000/svg", "")).doesNotContain("http:", "https:", "//cdn");
    }

    /** The content security policy forbids these attributes, so the browser would silently ignore them. */
    @Test
    void hasNoInlineStyleOrEventHandlerAttributes() {
        assertThat(page.body()).doesNotContainPattern("<[a-z][^>]* (style|on[a-z]+)=");
    }
}
