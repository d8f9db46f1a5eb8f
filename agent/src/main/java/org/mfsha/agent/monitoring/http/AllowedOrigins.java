package org.mfsha.agent.monitoring.http;

import java.util.Set;

/**
 * Decides which web origins may read HTTP responses (CORS). The threat is a malicious page in an operator's browser.
 * Such a page can send a cross-origin request, or use its own host name after pointing that name at a node (DNS
 * rebinding). A host name that an attacker controls always contains a dot. An IP address cannot be rebound, but as an
 * origin it may belong to an attacker. Has no side effects.
 *
 * @param origins the origins of the pages that the cluster serves, as {@code http://ADDRESS:PORT}
 */
record AllowedOrigins(Set<String> origins) {
    /** Matches an origin whose host name has no dot, with an optional port. */
    private static final String LOCAL_NAME_ORIGIN = "http://[\\w-]+(:\\d+)?";

    AllowedOrigins {
        origins = Set.copyOf(origins);
    }

    /** Returns whether a {@code Host} header contains a domain name that an attacker could control. */
    static boolean isUntrustedHost(String host) {
        return host.contains(".") && !host.matches("[0-9.]+(:\\d+)?");
    }

    /** Returns whether a page from this origin may read responses. */
    boolean allows(String origin) {
        return origins.contains(origin) || origin.matches(LOCAL_NAME_ORIGIN);
    }
}
