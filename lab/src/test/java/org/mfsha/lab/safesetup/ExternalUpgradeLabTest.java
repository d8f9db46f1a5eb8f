package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Upgrades a cluster with external election one node at a time, although the releases are incompatible. No quorum
 * protects such a cluster. The test acts as the failover manager.
 */
@Tag("long")
@RequiresLab
class ExternalUpgradeLabTest {
    /** Starts the agent of the previous release, unless the host's directory has the file "upgraded". */
    private static final String LAUNCHER = """
            #!/bin/sh
            # The agent's arguments are: run -c LAB/HOST/etc/mfsha.cfg
            if [ "$1" = run ] && [ ! -e "${3%/etc/*}/upgraded" ]; then exec env -u MFSHA_HOME 'PREVIOUS' "$@"; fi
            exec 'CURRENT' "$@"
            """;

    @Test
    void upgradedStandbyIsNotPromotedUntilTheLeaderIsUpgraded(@TempDir Path directory) throws Exception {
        try (Cluster cluster = Cluster.prepare(specWithBothReleases(directory))) {
            cluster.setOnCandidates("ELECTION", "external");
            cluster.lab().start("m1");
            cluster.lab().start("m2");
            promote(cluster, "m1");
            cluster.restoreSteadyState();
            cluster.lab().start("client1");

            cluster.stopAgent("m2");
            startUpgraded(cluster, "m2");
            Advice.forNode(cluster, "m2", "m2", "release-incompatible").mentions("upgrade and start its agent");
            Path change = cluster.lab().mount("client1").resolve("only-on-m1");
            Await.within("a change", Cluster.TIMEOUT, () -> Files.createDirectory(change));

            cluster.stopAgent("m1");
            cluster.on("m1", "ip", "address", "del", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
            assertThat(tryToPromote(cluster, "m2").exit()).isNotZero();

            startUpgraded(cluster, "m1");
            promote(cluster, "m2");
            Await.within("a change in that directory", Cluster.TIMEOUT, () -> Files.createFile(change.resolve("file")));
        }
    }

    private static LabSpec specWithBothReleases(Path directory) throws Exception {
        Commands.run("dpkg-deb", "--extract", PackageFile.incompatibleRelease().toString(), directory.toString());
        LabSpec spec = Cluster.spec().withHosts(2, 0, 1, 1);
        Path launcher = Files.writeString(
                directory.resolve("mfsha"),
                LAUNCHER.replace("PREVIOUS", directory.resolve("usr/bin/mfsha").toString())
                        .replace("CURRENT", spec.agentProgram().toString()));
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        return spec.withAgentProgram(launcher);
    }

    private static void startUpgraded(Cluster cluster, String host) throws Exception {
        Files.createFile(cluster.lab().host(host).directory().resolve("upgraded"));
        cluster.lab().start(host);
    }

    private static void promote(Cluster cluster, String host) throws Exception {
        cluster.awaitStatus(
                host,
                "that it is a hot standby",
                status -> status.node(host).filter(AgentStatus.Node::hot).isPresent());
        assertThat(tryToPromote(cluster, host)).returns(0, Commands.Result::exit);
    }

    /** Adds the virtual IP first, and removes it after a refusal, as ucarp's scripts do. */
    private static Commands.Result tryToPromote(Cluster cluster, String host) throws Exception {
        String address = Cluster.VIRTUAL_IP + "/24";
        cluster.on(host, "ip", "address", "add", address, "dev", "eth0");
        Commands.Result result = cluster.mfsha(host, "promote");
        if (result.exit() != 0) {
            cluster.on(host, "ip", "address", "del", address, "dev", "eth0");
        }
        return result;
    }
}
