package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/**
 * Adds a running chunkserver whose only disk is marked for removal ({@code *} in mfshdd.cfg(5)). mfsmaster lists it as
 * connected, but has no regular space on it, and does not count it as a place for copies (matocsserv.c,
 * matocsserv_recalculate_server_counters, 4.57.5).
 *
 * <p>Its host has the name {@value #HOST}. Because it receives no chunks, it is in {@link Lab#allHosts}, but not in
 * {@link Lab#hosts} or {@link Lab#chunkserverHosts}.
 */
public final class DrainedChunkserver {
    /** The name of the host, which {@link Lab#host} accepts. */
    public static final String HOST = "drained";

    /** The host has the address that cs9 would have. */
    private static final int HOST_NUMBER = 9;

    private static final int CHUNKS = 3;
    private static final int FILES_PER_STEP = 5;

    private DrainedChunkserver() {}

    /** Returns the host of the lab's drained chunkserver, if {@link #create} has added one. */
    public static Optional<Host> of(Lab lab) {
        return Optional.of(host(lab.spec())).filter(host -> Files.exists(host.directory()));
    }

    private static Host host(LabSpec spec) {
        HostKind kind = HostKind.CHUNKSERVER;
        return new Host(
                spec.name(),
                kind,
                HOST,
                kind.hostAddress(HOST_NUMBER),
                spec.directory().resolve(HOST));
    }

    /**
     * Starts the chunkserver, writes files to {@code old/drained} until it has some of their chunks, and marks its
     * disk. Returns when mfsmaster has replicated these chunks to the other chunkservers. See {@link SiteHistory} for
     * the preconditions.
     *
     * @param goal of these files, from 1 to the number of the other chunkservers' hosts
     */
    public static Host create(Lab lab, int goal) throws IOException, InterruptedException, TimeoutException {
        LabSpec spec = lab.spec();
        Host host = host(spec);
        new HostFiles(spec).write(host);
        new LabNetwork(spec.name()).attachNew(host);
        lab.start(HOST);
        var instance = new ChunkserverInstance(host, 1);
        Await.until(
                "the new chunkserver to report its disk",
                OldFiles.TIMEOUT,
                () -> lab.queryMaster(
                        OldFiles.TIMEOUT,
                        master -> master.chunkservers().servers().stream()
                                .anyMatch(server -> server.endpoint().equals(instance.endpoint())
                                        && server.disks().hasRegular())));
        var files = new OldFiles(lab, HOST, goal);
        Await.until("chunks on the new chunkserver", OldFiles.TIMEOUT, () -> {
            files.write(FILES_PER_STEP);
            return validCopies(files, instance) >= CHUNKS;
        });
        Files.writeString(instance.diskList(), ChunkserverInstance.REMOVAL_MARK + instance.disk() + "\n");
        List<HostProcess> processes = host.processes(instance.process());
        Signals.HUP.send(processes.stream().map(HostProcess::pid).toList());
        Await.until("mfsmaster to see the marked disk", OldFiles.TIMEOUT, () -> validCopies(files, instance) == 0);
        var _ = files.awaitCopies();
        return host;
    }

    /** mfsfileinfo does not show a copy on a marked disk as valid (tools_diagtools.c, 4.57.5). */
    private static long validCopies(OldFiles files, ChunkserverInstance instance)
            throws IOException, InterruptedException {
        return files.chunks().stream()
                .filter(chunk -> chunk.listed().contains(instance.endpoint()))
                .count();
    }
}
