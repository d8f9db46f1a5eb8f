package org.mfsha.agent.serving.proxy;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.linux.net.TransparentProxy;

/**
 * Abstracts the privileged socket operations of the recovery proxy, as specified by {@link TransparentProxy}, so that
 * tests can use ordinary sockets.
 */
interface ProxySockets {
    ServerSocketChannel listener();

    Optional<SocketChannel> accept() throws IOException;

    SocketChannel connectAs(InetAddress client) throws IOException;

    void makeCloseVisible(SocketChannel channel) throws IOException;

    void restoreRules() throws IOException;

    void probe(InetAddress client) throws IOException;

    int masterBacklog() throws IOException;

    /** Returns this process's limit of open files (proc_pid_limits(5)). Java raises it to the hard limit. */
    default int maxDescriptors() throws IOException {
        Matcher limit =
                Pattern.compile("Max open files +(\\d{1,9})").matcher(Files.readString(Path.of("/proc/self/limits")));
        return limit.find() ? Integer.parseInt(limit.group(1)) : 1 << 30;
    }

    /** The production implementation, which delegates to {@link TransparentProxy}. */
    record Transparent(TransparentProxy proxy) implements ProxySockets {
        @Override
        public ServerSocketChannel listener() {
            return proxy.listener();
        }

        @Override
        public Optional<SocketChannel> accept() throws IOException {
            return proxy.accept();
        }

        @Override
        public SocketChannel connectAs(InetAddress client) throws IOException {
            return proxy.connectAs(client);
        }

        @Override
        public void makeCloseVisible(SocketChannel channel) throws IOException {
            TransparentProxy.makeCloseVisible(channel);
        }

        @Override
        public void restoreRules() throws IOException {
            proxy.restoreRules();
        }

        @Override
        public int masterBacklog() throws IOException {
            return proxy.masterBacklog();
        }

        @Override
        public void probe(InetAddress client) throws IOException {
            proxy.probe(client);
        }
    }
}
