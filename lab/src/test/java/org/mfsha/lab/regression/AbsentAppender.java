package org.mfsha.lab.regression;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.mfsha.lab.failover.Cluster;

/** Appends to one file from two mounts, of which the first is offline with a reserved but unwritten append. */
public final class AbsentAppender {
    private AbsentAppender() {}

    /** Returns the content of the file, which is {@code 012} if no append was lost in the takeovers. */
    public static String appendAcross(Cluster cluster, String name, Callable<?> takeovers) throws Exception {
        Path first = cluster.lab().mount("client1").resolve(name);
        Path second = cluster.lab().mount("client2").resolve(name);
        try (FileChannel absent = FileChannel.open(first, CREATE_NEW, APPEND);
                FileChannel present = FileChannel.open(second, APPEND)) {
            append(absent, '0').force(true);
            nft(cluster, "add table ip fault; add chain ip fault out { type filter hook output priority 0; }");
            try {
                nft(cluster, "add rule ip fault out tcp dport 9422 drop");
                append(absent, '1');
                nft(cluster, "add rule ip fault out tcp dport 9421 drop");
                takeovers.call();
                append(present, '2').force(true);
            } finally {
                nft(cluster, "delete table ip fault");
            }
            try (absent) {
                absent.force(true);
            } catch (IOException _) {
                // The proxy fails a write whose offset it has given to another append. The content shows the loss.
            }
        }
        try (var uncached = cluster.lab().mountTemporarily("client2")) {
            return Files.readString(uncached.path().resolve(name));
        }
    }

    private static void nft(Cluster cluster, String script) throws Exception {
        assertThat(cluster.on("client1", "nft", script).exit()).isZero();
    }

    private static FileChannel append(FileChannel file, char content) throws IOException {
        file.write(ByteBuffer.wrap(new byte[] {(byte) content}));
        return file;
    }
}
