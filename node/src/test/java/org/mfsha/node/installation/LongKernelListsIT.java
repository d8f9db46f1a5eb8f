package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.node.testing.ChildJvm;

/**
 * Tests that the lists of file locks and sockets, which any user can lengthen, need not fit into the heap. A long file
 * replaces the kernel's list in a private mount namespace.
 */
@EnabledIfSystemProperty(named = "user.name", matches = "root")
final class LongKernelListsIT {
    private static final String LOCK = "1: POSIX  ADVISORY  WRITE 1 00:00:0 0 EOF";
    private static final String CONNECTION =
            "0: 0100007F:0050 0100007F:8000 01 00000000:00000000 00:00000000 00000000 0 0 1 1";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"locks, " + LOCK, "connections, " + CONNECTION, "listeners, " + CONNECTION})
    void readsListThatIsTwiceAsLargeAsTheHeap(String kind, String line) throws Exception {
        Path list = Files.write(directory.resolve("tcp"), Collections.nCopies(8_192, line + "0".repeat(4_096)));
        Files.createFile(directory.resolve(".mfsmaster.lock"));

        assertThat(ChildJvm.run("exec unshare --mount", Read.class, kind, list.toString()))
                .contains("found 0");
    }

    /** Replaces a list, and searches it for something that it does not contain. */
    static final class Read {
        private Read() {}

        public static void main(String[] arguments) throws IOException, InterruptedException {
            Path list = Path.of(arguments[1]);
            boolean locks = arguments[0].equals("locks");
            // The kernel permits no mount on a file in the directory net.
            Path source = locks ? list : list.resolveSibling(".");
            Path target =
                    Path.of(locks ? "/proc/locks" : "/proc/thread-self/net").toRealPath();
            Process mount = new ProcessBuilder("mount", "--bind", source.toString(), target.toString())
                    .inheritIO()
                    .start();
            if (mount.waitFor() != 0) {
                throw new IOException("could not replace " + target);
            }
            List<?> found = switch (arguments[0]) {
                case "locks" ->
                    MasterProcess.find(list.resolveSibling(".")).stream().toList();
                case "connections" -> TcpConnections.entries(_ -> false);
                default -> Listeners.on(Set.of(1));
            };
            System.out.println("found " + found.size());
        }
    }
}
