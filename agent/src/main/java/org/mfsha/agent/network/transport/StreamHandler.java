package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Handles TCP requests from other agents. Each request is handled on its own virtual thread. */
@FunctionalInterface
public interface StreamHandler {
    /**
     * Handles one request. Returning normally completes the reply successfully.
     *
     * @param request the name of the request
     * @param body the request body, at most {@link StreamServer#MAX_BODY_BYTES} bytes
     * @param response receives the reply, which may have any length and is sent in records of up to 16 KiB
     * @throws IOException if the request fails; the exception's message is sent to the client
     */
    void handle(String request, InputStream body, OutputStream response) throws IOException;
}
