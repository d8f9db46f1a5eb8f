package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Locates one of a host's chunkservers. Many sites run one for each disk, with its own files and port.
 *
 * @param number from 1; the first chunkserver has MooseFS's default port and file names
 */
public record ChunkserverInstance(Host host, int number) {
    /** Precedes a disk that is marked for removal (mfshdd.cfg(5)). */
    static final String REMOVAL_MARK = "*";

    /** The default of CSSERV_LISTEN_PORT. */
    private static final int FIRST_PORT = 9422;

    private static final int PORT_STEP = 100;

    /** Returns the chunkservers that are configured on a host, whether or not they run. */
    public static List<ChunkserverInstance> on(Host host) {
        return Stream.iterate(1, number -> number + 1)
                .map(number -> new ChunkserverInstance(host, number))
                .takeWhile(instance -> Files.exists(instance.diskList()))
                .toList();
    }

    int port() {
        return FIRST_PORT + PORT_STEP * (number - 1);
    }

    /** Returns {@code ADDRESS:PORT}, as mfsmaster lists the chunkserver. */
    String endpoint() {
        return host.address() + ":" + port();
    }

    /** Returns the name that this chunkserver uses for a file of which each chunkserver has its own. */
    String name(String base) {
        return number == 1 ? base : base + number;
    }

    Path configuration() {
        return host.etc(name("mfschunkserver") + ".cfg");
    }

    Path diskList() {
        return host.etc(name("mfshdd") + ".cfg");
    }

    /** Returns the directory that has this chunkserver's chunks. */
    public Path disk() throws IOException {
        return Path.of(Files.readString(diskList()).strip().replace(REMOVAL_MARK, ""));
    }

    ProcessSelector process() {
        return (_, process) -> process.arguments().contains(configuration().toString());
    }
}
