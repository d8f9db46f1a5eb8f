package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.NetworkNamespace;

/** Tests the creation, fault injection and cleanup of labs without agents. */
@Tag("long")
@RequiresLab
@Timeout(60)
class LabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private final String name = TestLabs.uniqueName();
    private final String otherName = TestLabs.uniqueName();

    @TempDir
    private Path home;

    @AfterEach
    void removeLabs() throws IOException, InterruptedException {
        new Teardown(home, name).run();
        new Teardown(home, otherName).run();
    }

    @Test
    void clientReadsFileWrittenByAnotherClient() throws Exception {
        Lab lab = Lab.up(bare(name));

        Files.writeString(lab.mount("client1").resolve("greeting"), "hello");

        assertThat(lab.mount("client2").resolve("greeting")).hasContent("hello");
    }

    @Test
    void isolatedHostKeepsCarrierButHasNoConnectivityUntilHealed() throws Exception {
        Lab lab = Lab.up(withoutChunkserversAndClients(name));
        assertThat(receivesArpReply(lab, "w1", "10.77.0.11")).isTrue();

        lab.cut("w1");
        assertThat(receivesArpReply(lab, "w1", "10.77.0.11")).isFalse();
        assertThat(linkState(lab, "w1")).contains("LOWER_UP");
        assertThat(isLinked(lab, "w1")).isFalse();

        lab.heal("w1");
        assertThat(receivesArpReply(lab, "w1", "10.77.0.11")).isTrue();
        assertThat(isLinked(lab, "w1")).isTrue();
    }

    @Test
    void unpluggedHostHasNoCarrierUntilHealed() throws Exception {
        Lab lab = Lab.up(withoutChunkserversAndClients(name));

        lab.unplug("w1");
        assertThat(linkState(lab, "w1")).doesNotContain("LOWER_UP");

        lab.heal("w1");
        assertThat(linkState(lab, "w1")).contains("LOWER_UP");
    }

    @Test
    void freezeSuspendsMasterProcessAndThawResumesIt() throws Exception {
        Lab lab = Lab.up(withoutChunkserversAndClients(name));

        assertThat(lab.freeze("m1", ProcessSelector.MFSMASTER)).isPositive();
        Await.until(
                "mfsmaster to be suspended",
                TIMEOUT,
                () -> masterStates(lab).stream().allMatch(state -> state == 'T'));

        lab.thaw("m1", ProcessSelector.MFSMASTER);
        Await.until(
                "mfsmaster to resume", TIMEOUT, () -> masterStates(lab).stream().noneMatch(state -> state == 'T'));
    }

    @Test
    void hostKeepsItsFilesAcrossPowerCycle() throws Exception {
        Lab lab = Lab.up(bare(name));
        Path mount = lab.mount("client1");
        Files.createDirectory(mount.resolve("kept"));
        Path changelog = lab.host("m1").var("mfs").resolve("changelog.0.mfs");
        Await.until(
                "the changelog entry of the new directory",
                TIMEOUT,
                () -> Files.readString(changelog).contains("kept"));

        lab.powerOff("m1");
        assertThat(lab.processes("m1", ProcessSelector.ALL)).isEmpty();
        assertThat(lab.host("m1").namespace().ip("addr")).doesNotContain(LabNetwork.VIRTUAL_IP);

        lab.powerOn("m1");
        assertThat(mount.resolve("kept")).isDirectory();
    }

    @Test
    void labsWithSameAddressesHaveSeparateFileSystems() throws Exception {
        Lab lab = Lab.up(bare(name).withHosts(1, 0, 0, 1));
        Lab other = Lab.up(bare(otherName).withHosts(1, 0, 0, 1));

        Files.createDirectory(lab.mount("client1").resolve("mine"));

        assertThat(other.mount("client1")).isEmptyDirectory();
        other.close();
        assertThat(lab.mount("client1").resolve("mine")).isDirectory();
    }

    @Test
    void closeRemovesAllResourcesAndIsIdempotent() throws Exception {
        Lab lab = Lab.up(bare(name));
        List<Long> pids = lab.processes("m1", ProcessSelector.ALL).stream()
                .map(process -> process.pid())
                .toList();

        lab.close();
        lab.close();

        assertLabRemoved(name);
        assertThat(pids).isNotEmpty();
        Await.until(
                "all processes of m1 to exit",
                TIMEOUT,
                () -> pids.stream().noneMatch(pid -> HostProcess.read(pid).isPresent()));
    }

    @Test
    void removesAllResourcesWhenLabFailsToStart() throws Exception {
        LabSpec broken = bare(name).withMasterProgram(Path.of("/bin/false"));

        assertThatThrownBy(() -> Lab.up(broken))
                .isInstanceOf(LabException.class)
                .hasMessageContaining("mfsmaster on m1 exited during startup");
        assertLabRemoved(name);
    }

    @Test
    void rejectsDuplicateLabNameAndKeepsExistingLabRunning() throws Exception {
        Lab first = Lab.up(bare(name).withHosts(1, 0, 0, 1));

        assertThatThrownBy(() -> Lab.up(bare(name))).hasMessageContaining("already");
        assertThatThrownBy(() -> Lab.up(bare(name).withHome(home.resolve("elsewhere"))))
                .hasMessageContaining("already");
        assertThat(first.mount("client1")).isEmptyDirectory();
    }

    @Test
    void teardownRemovesLabWhoseSpecFileIsMissing() throws Exception {
        Lab lab = Lab.up(bare(name).withHosts(1, 0, 0, 1));
        Files.delete(lab.spec().directory().resolve("lab.json"));

        new Teardown(home, name).run();

        assertLabRemoved(name);
    }

    @Test
    void teardownDoesNotFollowSymbolicLinks() throws Exception {
        Lab lab = Lab.up(withoutChunkserversAndClients(name));
        Path outside = Files.createDirectory(home.resolve("outside"));
        Files.writeString(outside.resolve("precious"), "data");
        Files.createSymbolicLink(lab.spec().directory().resolve("link"), outside);

        lab.close();

        assertThat(outside.resolve("precious")).exists();
    }

    @Test
    void errorForUnknownHostListsValidHosts() throws Exception {
        Lab lab = Lab.up(withoutChunkserversAndClients(name));

        assertThatThrownBy(() -> lab.cut("m9")).hasMessageContaining("m9").hasMessageContaining("m1 w1");
    }

    private LabSpec bare(String lab) {
        return LabSpec.named(lab).withHome(home).asBare();
    }

    private LabSpec withoutChunkserversAndClients(String lab) {
        return bare(lab).withHosts(1, 1, 0, 0);
    }

    private void assertLabRemoved(String lab) throws IOException {
        assertThat(NetworkNamespace.startingWith(LabNames.namespacePrefix(lab))).isEmpty();
        assertThat(Mounts.under(home)).isEmpty();
        assertThat(home.resolve(lab)).doesNotExist();
        assertThat(LabNames.runDirectory(lab)).doesNotExist();
    }

    private static List<Character> masterStates(Lab lab) throws IOException {
        return lab.processes("m1", ProcessSelector.MFSMASTER).stream()
                .map(process -> process.state())
                .toList();
    }

    private static boolean isLinked(Lab lab, String host) throws Exception {
        return lab.status().stream().anyMatch(view -> view.host().name().equals(host) && view.linked());
    }

    private static String linkState(Lab lab, String host) throws Exception {
        return lab.host(host).namespace().ip("link", "show", "dev", LabNetwork.INTERFACE);
    }

    private static boolean receivesArpReply(Lab lab, String from, String address) throws Exception {
        List<String> command = List.of("arping", "-c", "2", "-w", "1", "-I", LabNetwork.INTERFACE, address);
        Process arping = new ProcessBuilder(lab.host(from).namespace().inside(command))
                .redirectErrorStream(true)
                .start();
        String output = new String(arping.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(arping.waitFor(5, TimeUnit.SECONDS)).as(output).isTrue();
        return arping.exitValue() == 0;
    }
}
