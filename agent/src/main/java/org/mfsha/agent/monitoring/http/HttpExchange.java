package org.mfsha.agent.monitoring.http;

import static io.netty.handler.codec.http.HttpHeaderNames.HOST;
import static io.netty.handler.codec.http.HttpHeaderNames.ORIGIN;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.PreferHeapByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.mfsha.node.workers.Failures;

/**
 * Answers the first request of a connection and then closes it, within limits of size and time. Ignores the request's
 * body. Confined to the event loop.
 */
final class HttpExchange extends SimpleChannelInboundHandler<Object> {
    private static final Logger LOG = System.getLogger(HttpExchange.class.getName());
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_HEADER_BYTES = 16 * 1024;
    private static final int READ_BYTES = 4 * 1024;

    /** A short field takes forty times its size in the heap. */
    private static final int MAX_HEADER_FIELDS = 100;

    /** A pool would keep megabytes, and releasing a direct buffer interrupts every thread of the JVM. */
    private static final ByteBufAllocator ALLOCATOR =
            new PreferHeapByteBufAllocator(new UnpooledByteBufAllocator(false));

    /** Computes the responses. */
    interface Responder {
        /** Returns at once. Any lengthy computation must run on the given executor, which is the event loop. */
        CompletableFuture<Response> respond(Request request, Executor loop);
    }

    private final Channel connection;
    private final InetSocketAddress local;
    private final ConnectionTable table;
    private final Responder responder;
    private Future<?> timeout;
    private boolean requested;

    private HttpExchange(Channel connection, InetSocketAddress local, ConnectionTable table, Responder responder) {
        this.connection = connection;
        this.local = local;
        this.table = table;
        this.responder = responder;
        this.timeout = closeAfter(connection, REQUEST_TIMEOUT);
    }

    /** Starts the exchange on a connection that arrived at the given local address. */
    static void start(Channel connection, InetSocketAddress local, ConnectionTable table, Responder responder) {
        var exchange = new HttpExchange(connection, local, table, responder);
        connection.config().setAllocator(ALLOCATOR).setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES));
        connection.pipeline().addLast(newDecoder(), new HttpResponseEncoder(), exchange);
        connection.closeFuture().addListener(_ -> exchange.timeout.cancel(false));
    }

    private static HttpRequestDecoder newDecoder() {
        DefaultHttpHeadersFactory headers = DefaultHttpHeadersFactory.headersFactory();
        var fields = new AtomicInteger();
        return new HttpRequestDecoder(new HttpDecoderConfig()
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setStrictLineParsing(false) // Scripts end lines with LF. No second request can be smuggled in.
                .setHeadersFactory(headers.withNameValidator(name -> {
                    headers.getNameValidator().validateName(name);
                    if (fields.incrementAndGet() > MAX_HEADER_FIELDS) {
                        throw new TooLongFrameException("too many header fields");
                    }
                })));
    }

    private static Future<?> closeAfter(Channel connection, Duration delay) {
        Runnable close = () -> {
            var _ = connection.close();
        };
        return connection.eventLoop().schedule(close, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, Object message) {
        if (requested || !(message instanceof HttpRequest request)) {
            return;
        }
        requested = true;
        connection.config().setAutoRead(false);
        connection.pipeline().remove(HttpRequestDecoder.class);
        table.awaitsResponse(connection);
        timeout.cancel(false);
        timeout = closeAfter(connection, RESPONSE_TIMEOUT);
        var _ = respond(request)
                .exceptionally(HttpExchange::internalError)
                .thenApply(response -> encode(response, request.method()))
                .whenCompleteAsync(
                        (response, failure) -> {
                            if (response != null) {
                                send(response);
                            } else {
                                exceptionCaught(context, failure);
                            }
                        },
                        connection.eventLoop());
    }

    private CompletableFuture<Response> respond(HttpRequest message) {
        if (message.decoderResult().isFailure()) {
            return badRequest("the request is not valid HTTP/1, or its header is too large");
        }
        try {
            Request request = Request.of(
                    message.method().name(),
                    message.uri(),
                    local,
                    Optional.ofNullable(message.headers().get(HOST)),
                    Optional.ofNullable(message.headers().get(ORIGIN)));
            return responder.respond(request, connection.eventLoop());
        } catch (IllegalArgumentException _) {
            return badRequest("the request target is not correctly encoded");
        }
    }

    private static CompletableFuture<Response> badRequest(String reason) {
        return CompletableFuture.completedFuture(Response.text(Response.BAD_REQUEST, reason));
    }

    private static Response internalError(Throwable failure) {
        LOG.log(Level.ERROR, "could not handle an HTTP request", failure);
        return Response.text(Response.INTERNAL_ERROR, "internal error: see the agent's log");
    }

    private static FullHttpResponse encode(Response response, HttpMethod method) {
        boolean isOptions = method.equals(HttpMethod.OPTIONS);
        var message = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.valueOf(response.status()),
                isOptions || method.equals(HttpMethod.HEAD)
                        ? Unpooled.EMPTY_BUFFER
                        : Unpooled.wrappedBuffer(response.content()));
        response.headers().forEach(message.headers()::set);
        message.headers()
                .set("Content-Type", response.contentType())
                .setInt("Content-Length", isOptions ? 0 : response.content().remaining())
                .set("X-Content-Type-Options", "nosniff")
                .set("Cache-Control", "no-store")
                .set("Vary", "Origin")
                .set("Connection", "close");
        return message;
    }

    private void send(FullHttpResponse response) {
        int bytes = response.content().readableBytes();
        connection.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
        table.awaitsReader(connection, bytes);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        // An unauthenticated peer must not be able to flood the log.
        LOG.log(
                Level.DEBUG,
                "HTTP connection from {0} failed: {1}",
                connection.remoteAddress(),
                Failures.message(cause));
        var _ = connection.close();
    }
}
