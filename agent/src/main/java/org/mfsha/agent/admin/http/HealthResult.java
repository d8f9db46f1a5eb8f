package org.mfsha.agent.admin.http;

/**
 * The result of a health check.
 *
 * @param passed whether the node passed the check
 * @param message a one-sentence explanation, sent as the response body
 */
record HealthResult(boolean passed, String message) {
    static HealthResult pass(String message) {
        return new HealthResult(true, message);
    }

    static HealthResult fail(String message) {
        return new HealthResult(false, message);
    }
}
