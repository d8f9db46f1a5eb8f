package org.mfsha.agent.monitoring.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.mfsha.node.workers.Failures;

/**
 * Listens on one port at several addresses, of which some come and go. A socket can be bound only while the host has
 * its address. It then stays bound, and receives connections whenever the address is back. Confined to the event loop,
 * whose shutdown closes the sockets.
 */
final class HttpListeners {
    private static final int BACKLOG = 64;

    private final int port;
    private final ServerBootstrap bootstrap;
    private final Map<InetAddress, Channel> bound = new HashMap<>();
    private final Map<InetAddress, String> acceptErrors = new HashMap<>();

    /** @param accepted is called on the event loop for each new connection */
    HttpListeners(int port, EventLoop loop, Consumer<SocketChannel> accepted) {
        this.port = port;
        this.bootstrap = new ServerBootstrap().group(loop).childHandler(new ChannelInitializer<SocketChannel>() {
            @Override
            protected void initChannel(SocketChannel connection) {
                accepted.accept(connection);
            }
        });
    }

    /**
     * Opens the sockets that are missing, and closes those at other addresses.
     *
     * @param required the addresses that the host must have
     * @param optional the addresses that are skipped while the host lacks them
     * @return the error for each address at which it could not listen, or could not accept since the last update
     */
    Map<InetAddress, String> update(List<InetAddress> required, List<InetAddress> optional) {
        List<InetAddress> wanted = new ArrayList<>(required);
        wanted.addAll(optional);
        bound.forEach((address, listener) -> {
            if (!wanted.contains(address)) {
                var _ = listener.close();
            }
        });
        bound.values().removeIf(listener -> !listener.isOpen());
        Map<InetAddress, String> errors = new LinkedHashMap<>(acceptErrors);
        acceptErrors.clear();
        for (InetAddress address : wanted) {
            if (!bound.containsKey(address) && (required.contains(address) || isAssigned(address))) {
                try {
                    bound.put(address, register(address, bind(address)));
                } catch (IOException e) {
                    errors.put(address, Failures.message(e));
                }
            }
        }
        return errors;
    }

    /** Returns whether it listens at any address. */
    boolean isListening() {
        return !bound.isEmpty();
    }

    private Channel register(InetAddress address, ServerSocketChannel socket) {
        ChannelFactory<ServerChannel> factory = () -> new NioServerSocketChannel(socket);
        ChannelFuture registration = bootstrap
                .clone()
                .option(ChannelOption.AUTO_READ, false)
                .channelFactory(factory)
                .handler(new ChannelInboundHandlerAdapter() {
                    // Closes the socket until the next update. The usual cause is a lack of descriptors.
                    @Override
                    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                        acceptErrors.put(address, Failures.message(cause));
                        var _ = context.close();
                    }
                })
                .register();
        // The socket is already bound. Netty adds its acceptor in a later task, and drops a connection before that.
        Channel listener = registration.channel();
        var _ = registration.addListener(
                _ -> listener.eventLoop().execute(() -> listener.config().setAutoRead(true)));
        return listener;
    }

    private static boolean isAssigned(InetAddress address) {
        try (var probe = java.nio.channels.SocketChannel.open(family(address))) {
            probe.bind(new InetSocketAddress(address, 0));
            return true;
        } catch (IOException | UnsupportedOperationException _) {
            return false; // The host lacks the address, or IPv6. The next update tries again.
        }
    }

    private ServerSocketChannel bind(InetAddress address) throws IOException {
        ServerSocketChannel socket;
        try {
            socket = ServerSocketChannel.open(family(address));
        } catch (UnsupportedOperationException e) {
            throw new IOException("IPv6 is not available on this host", e);
        }
        try {
            return socket.bind(new InetSocketAddress(address, port), BACKLOG);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** On an IPv6 socket, Java would treat 0.0.0.0 as including all IPv6 addresses, which are often public. */
    private static StandardProtocolFamily family(InetAddress address) {
        return address instanceof Inet4Address ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
    }
}
