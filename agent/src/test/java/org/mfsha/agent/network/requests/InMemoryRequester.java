package org.mfsha.agent.network.requests;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.mfsha.core.NodeId;

/**
 * Passes each encoded request to the handlers, and returns their replies when the handler has ended.
 *
 * @param onFlush runs whenever a reply or a keep-alive has been sent
 */
public record InMemoryRequester(RequestHandlers handlers, Runnable onFlush) implements Requester {
    public InMemoryRequester(RequestHandlers handlers) {
        this(handlers, () -> {});
    }

    @Override
    public InputStream transmit(NodeId node, String name, byte[] body) throws IOException {
        var replies = new ByteArrayOutputStream() {
            @Override
            public void flush() {
                onFlush.run();
            }
        };
        handlers.handle(name, new ByteArrayInputStream(body), replies);
        return new ByteArrayInputStream(replies.toByteArray());
    }
}
