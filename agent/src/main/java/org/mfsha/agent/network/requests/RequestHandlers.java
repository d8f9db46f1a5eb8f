package org.mfsha.agent.network.requests;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.agent.network.transport.StreamHandler;

/**
 * Decodes the {@link Requests} of other agents, and passes each to its handler. Each request has its own virtual
 * thread. The message of a handler's {@link IOException} is sent to the client. Thread-safe.
 */
public final class RequestHandlers implements StreamHandler {
    private final Map<String, StreamHandler> handlers = new ConcurrentHashMap<>();

    /** Handles a request that has one reply. */
    @FunctionalInterface
    public interface Handler<Q, R> {
        R reply(Q body) throws IOException, InterruptedException;
    }

    /** Handles a request whose connection is used beyond the first reply. */
    @FunctionalInterface
    public interface StreamingHandler<Q, R extends Record> {
        void handle(Q body, ReplyWriter<R> replies) throws IOException, InterruptedException;
    }

    /** Sets the handler of a request, and returns this object. */
    public <Q extends Record, R extends Record> RequestHandlers add(RequestType<Q, R> type, Handler<Q, R> handler) {
        return addStreaming(type, (body, replies) -> replies.send(handler.reply(body)));
    }

    /** Sets a handler that may need up to the timeout, while keep-alives are sent, and returns this object. */
    public <Q extends Record, R extends Record> RequestHandlers addSlow(
            RequestType<Q, R> type, Duration timeout, Handler<Q, R> handler) {
        return addStreaming(type, (body, replies) -> replies.sendWhenDone(() -> handler.reply(body), timeout));
    }

    /** Sets a handler that sends its replies itself, and returns this object. */
    public <Q extends Record, R extends Record> RequestHandlers addStreaming(
            RequestType<Q, R> type, StreamingHandler<Q, R> handler) {
        handlers.put(type.name(), (_, body, response) -> {
            var replies = new ReplyWriter<>(type, response);
            try {
                handler.handle(PeerCodec.decode(type.body(), body.readAllBytes()), replies);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the agent is stopping", e);
            } finally {
                replies.end();
            }
        });
        return this;
    }

    /** Refuses all known requests that have no handler yet, and returns this object. */
    public RequestHandlers refuseOthers(String reason) {
        for (RequestType<?, ?> type : Requests.ALL) {
            handlers.putIfAbsent(type.name(), (_, _, _) -> {
                throw new IOException(reason);
            });
        }
        return this;
    }

    @Override
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        StreamHandler handler = handlers.get(request);
        if (handler == null) {
            throw new IOException("unknown request '" + request + "': run the same version of mfsha on every node");
        }
        handler.handle(request, body, response);
    }
}
