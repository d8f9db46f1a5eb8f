package org.mfsha.lab.shortpause;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.TwoMountsTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;

/** Base class for tests of the recovery. The exports admit the candidates only with a password. */
abstract class RecoveryTests extends TwoMountsTests {
    static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");
    static final List<String> SERVERS = List.of("cs1", "cs2");
    private final List<Path> extraMounts = new ArrayList<>();

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            prepared.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000");
            for (String candidate : prepared.candidates()) {
                Files.write(
                        prepared.lab().host(candidate).etc("mfsexports.cfg"),
                        List.of(
                                "10.77.0.71-10.77.0.72 / rw,alldirs,maproot=0:0",
                                "10.77.0.11-10.77.0.12 / rw,alldirs,maproot=0:0,password=secret"));
            }
        });
    }

    @AfterEach
    void revertFaults() throws Exception {
        thawChunkservers();
        for (Path mount : extraMounts) {
            Mounts.detach(mount);
        }
        extraMounts.clear();
        revertFault("client1");
        revertFault("cs2");
    }

    static char firstByte(FileChannel file) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(1);
        file.read(buffer, 0);
        return (char) buffer.get(0);
    }

    void revertFault(String host) throws Exception {
        cluster.on(host, "nft", "delete", "table", "ip", "fault");
    }

    void thawChunkservers() throws Exception {
        for (String server : SERVERS) {
            cluster.lab().thaw(server, CHUNKSERVER);
        }
    }

    void awaitRecovery() throws Exception {
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> !cluster.recovery().active());
    }

    Path mount(String name, String... options) throws Exception {
        Host host = cluster.lab().host(name);
        Path path = Files.createTempDirectory(host.directory(), "mnt");
        List<String> command = new ArrayList<>(List.of(
                host.moosefs().program("mfsmount").toString(), path.toString(), "-f", "-H", Cluster.VIRTUAL_IP));
        command.addAll(List.of(options));
        Commands.start(host.namespace().inside(command), host.logDirectory().resolve("extra-mount.log"));
        Await.until("a mount on " + name, Cluster.TIMEOUT, () -> Mounts.isMountPoint(path));
        extraMounts.add(path);
        return path;
    }

    static FileChannel append(FileChannel file, String line) throws IOException {
        file.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.US_ASCII)));
        return file;
    }
}
