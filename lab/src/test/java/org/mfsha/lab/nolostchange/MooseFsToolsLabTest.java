package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests that metadata changes which only the MooseFS 4 administration tools can make are replicated to the standby. */
@Tag("long")
class MooseFsToolsLabTest extends SharedClusterTests {
    private static final String TOOL_SCRIPT = """
            mfscreatesclass -c 'two (copies), then parts' -K '2*' -A '@4+1' coded
            mfsmodifysclass -p 3 coded
            mfsclonesclass coded another
            mfsrenamesclass another other
            mfsdeletesclass other
            mfscreatepattern -n '*.log' -c coded -t 2d
            mkdir d
            for i in 1 2 3 4 5.log; do echo $i >d/f$i; done
            mfssetsclass coded d/f1
            mfssetarchive d/f1
            mfsseteattr -f noowner d/f3
            mfssetquota -L 100000000 d
            mfssettrashretention 1d d/f2 d/f4
            rm d/f2 d/f4
            flock d/f3 true
            mfsmakesnapshot d e
            """;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            for (String candidate : prepared.candidates()) {
                Files.write(
                        prepared.lab().host(candidate).etc("mfsexports.cfg"),
                        List.of("* / rw,alldirs,admin,maproot=0:0", "* . rw"));
            }
        });
    }

    @Test
    void changesMadeByToolsAreReplicatedAndSurviveSwitchover() throws Exception {
        assumeTrue(Files.exists(MooseFs.selected().program("mfssupervisor")), "MooseFS 3 has different tools");
        Path mount = cluster.lab().mount("client1");
        Path script = Files.writeString(directory.resolve("work"), TOOL_SCRIPT);

        assertThat(cluster.on("client1", "sh", "-ec", "cd " + mount + " && . " + script))
                .returns(0, Commands.Result::exit);

        assertThat(cluster.mfsha(standby, "verify").output())
                .contains("the replica matches the metadata that " + leader);
        assertThat(cluster.mfsha(standby, "status").output()).doesNotContain("[standby-tracking-incomplete]");
        cluster.lab().switchover(Optional.of(standby));
        cluster.awaitLeaderAbove(epoch);
        assertThat(cluster.on("client1", "mfslistsclass", "-M", mount.toString())
                        .output())
                .contains("coded");
        assertThat(mount.resolve("e").resolve("f5.log")).hasContent("5.log");
        cluster.restoreSteadyState();
    }
}
