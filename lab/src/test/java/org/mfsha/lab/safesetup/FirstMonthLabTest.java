package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;

/**
 * Follows the quick start on three hosts with all roles, and then the routine work and the faults of a first month. A
 * service on each host holds a lock, and writes throughout. A power cut kills a machine's processes, but keeps its
 * page cache.
 */
@Tag("long")
@RequiresLab
@Timeout(2400)
class FirstMonthLabTest {
    private static final GuideDocument QUICK_START = page("quick-start");

    /** MooseFS needs a pass of its chunk loop to replace a missed copy. */
    private static final Duration REPLICATION_TIMEOUT = Duration.ofMinutes(8);

    /** Writes files and a log, and records on the local disk what fsync has confirmed, and any error. */
    private static final String INSTALL_APPLICATION = """
            mkdir -p /mnt/mfs && { ! mountpoint -q /mnt/mfs || umount /mnt/mfs; }
            echo 'mfsmount /mnt/mfs fuse _netdev 0 0' >/etc/fstab
            cat >/root/app <<'END'
            cd /mnt/mfs/app
            exec 9>>$(hostname).lock
            flock --nonblock 9 || { echo "$(hostname).lock is locked" >&2; exit 1; }
            while sleep 0.5; do
                name=$(hostname)-$(date +%s%N)
                echo $name | dd of=$name conv=fsync status=none
                echo $name | dd of=$(hostname).log oflag=append conv=notrunc,fsync status=none
                echo $name >>/root/confirmed
            done
            END
            cat >/etc/systemd/system/app.service <<END
            [Service]
            ExecStart=sh -e /root/app
            StandardError=append:/root/errors
            [Install]
            WantedBy=multi-user.target
            END
            systemctl daemon-reload && systemctl start /mnt/mfs && mkdir -p /mnt/mfs/app && systemctl enable --now app
            """;

    /** A new mount has no cache, so it reads what is stored. */
    private static final String LIST_LOSSES = """
            confirmed=$(cat /root/confirmed); mkdir -p /mnt/new; mfsmount /mnt/new >/dev/null 2>&1; cd /mnt/new/app
            cat $confirmed | diff - <(echo "$confirmed")
            grep -avxFf $(hostname).log <<<"$confirmed" || true
            cd; umount /mnt/new
            """;

    private static final String REINSTALL = """
            systemctl disable --now app mfsha
            mv /var/lib/mfsha /root/old-disk
            rm /etc/mfs/mfsha.cfg /etc/mfs/mfsha.key /etc/mfs/mfsmaster.cfg /etc/mfs/mfsexports.cfg
            find /srv/chunks /var/lib/mfs -mindepth 1 -delete
            """;

    private static final String SWAP_DISKS = """
            systemctl stop mfsha
            mv /var/lib/mfsha /root/disk; mv /root/old-disk /var/lib/mfsha; mv /root/disk /root/old-disk
            systemctl start --no-block mfsha
            """;

    private Hosts hosts;
    private GuideRunner runner;

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void nothingFailsOrIsLostAndNoWarningRemains(@TempDir Path directory) throws Exception {
        hosts = Hosts.boot(directory, PackageFile.built(".deb"), Hosts.TRIO);
        hosts.startPlainMooseFs();
        shortenChunkLoop();
        onEveryHost(INSTALL_APPLICATION);
        runner = new GuideRunner(hosts);

        followQuickStart();
        rebootLeaderWithoutStepDown();
        loseAndReplaceLeader();
        cutPowerAndBootTheOldDisk();
        shutDownAndRenumber();
        leave();
    }

    /** A pass would take five minutes. */
    private void shortenChunkLoop() throws Exception {
        long seconds = Cluster.CHUNK_LOOP.toSeconds();
        shell("m1", "echo 'CHUNKS_LOOP_MIN_TIME = " + seconds + "' >>/etc/mfs/mfsmaster.cfg; mfsmaster reload");
    }

    private void followQuickStart() throws Exception {
        String mount = shell("m1", "pgrep mfsmount");
        runner.acceptFindings("mount-at-boot", "service-before-mount");
        for (Step step : QUICK_START.steps("Create the cluster", Hosts.TRIO)) {
            if (step.command().equals("mfsha adopt")) {
                assertThat(shell("m1", "mfsha status --wait")).doesNotContain("Problems");
            }
            run(QUICK_START, List.of(step));
        }
        awaitWrites("m1");
        awaitRedundancy();
        assertThat(shell("m1", "ss -Htnp src 10.77.0.100 dport '<=' :9422"))
                .doesNotContain("mfsmount", "mfschunkserver");

        runWithAnySuccessor(QUICK_START, QUICK_START.steps("Test a failover", Hosts.TRIO), "m2");
        assertThat(shell("m3", "ls -A /mnt/mfs").lines()).containsExactly("app", "existing");
        assertThat(runner.takeNewErrors("m1").lines())
                .as("only a subprocess of the killed mfsmaster may report an error")
                .allMatch(line -> line.contains("background data writer - HUP/ERR detected on data pipe"));

        makeMountsAndServicesWait();
        runFirstBlock("setup", "Enable fsync on the chunkservers");
        assertHealthy("the quick start");
        assertThat(shell("m1", "pgrep mfsmount")).isEqualTo(mount);

        makeLeader("m2");
        GuideDocument reboot = page("maintenance");
        runWithAnySuccessor(reboot, reboot.section("Reboot a host").getFirst().steps(Hosts.TRIO), "m1");
        assertHealthy("a reboot with step-down");
        makeLeader("m1");
        for (String leader : List.of("m1", "m2")) {
            assertThat(shell(leader, "journalctl --unit=mfsha")).contains("stats file has been loaded");
        }
    }

    private void makeMountsAndServicesWait() throws Exception {
        List<CodeBlock> files = page("setup")
                .chapter("Make mounts and services wait for a leader")
                .blocks();
        for (String name : Hosts.TRIO) {
            Machine host = hosts.machine(name);
            host.run("mkdir", "/etc/systemd/system/app.service.d");
            Files.write(host.file("/etc/fstab"), files.getFirst().text());
            Files.write(
                    host.file("/etc/systemd/system/app.service.d/override.conf"),
                    files.getLast().text());
            host.run("systemctl", "daemon-reload");
        }
    }

    private void rebootLeaderWithoutStepDown() throws Exception {
        hosts.machine("m1").attempt("systemctl", "reboot"); // The shutdown may kill the command.
        hosts.awaitReboot("m1");
        assertHealthy("a reboot without step-down");
    }

    private void loseAndReplaceLeader() throws Exception {
        makeLeader("m2");
        shell("m2", "systemd-run --service-type=exec -p StandardInput=file:/mnt/mfs/app/m1.log sleep infinity");
        hosts.crash("m2");
        awaitWrites("m1");
        awaitWrites("m3");
        awaitStatus("m1", "(?s)appends-at-risk.*/app/m1.log \\(inode \\d+, open on m2\\)");

        awaitStatus("m1", "(?s)absent-mount-holds-locks.*mfsha evict m2");
        assertThat(shell("m1", "mfsha evict m2 --yes")).contains("/app/m2.lock");

        assertThat(shell("m1", "cat /var/lib/mfsha/peer-sessions")).containsPattern("m2 \\d{13}");
        hosts.awaitReboot("m2", REINSTALL);
        runner.acceptFindings("single-copy"); // The chunks of m2 are lost too.
        runFirstBlock("nodes", "Replace a host");
        shell("m2", "systemctl enable --now app");
        hosts.awaitSteadyState();
        shell("m1", "mfsha switchover m2"); // It must not report the dead mount again.
        assertHealthy("the replacement");
    }

    /** No agent remembers the replacement's messages now, and the old disk's vote would give m1 a quorum. */
    private void cutPowerAndBootTheOldDisk() throws Exception {
        for (String name : Hosts.TRIO) {
            hosts.crash(name);
        }
        hosts.awaitReboot("m1", "true");
        hosts.awaitReboot("m2", SWAP_DISKS);
        awaitStatus("m1", "(?s)Leader: +NONE.*no-voter-state] m2: ignoring messages from 10.77.0.12");
        assertThat(shell("m1", "systemctl list-jobs")).contains("mnt-mfs.mount", "app.service");
        hosts.crash("m2");

        hosts.awaitReboot("m2", SWAP_DISKS);
        hosts.awaitReboot("m3", "true");
        for (String name : Hosts.TRIO) {
            awaitWrites(name);
        }
        awaitRedundancy();
        assertThat(hosts.leader().orElseThrow().problems())
                .allMatch(problem -> problem.id().equals("appends-at-risk"));
        shell("m1", "mfsha switchover");
        assertHealthy("a power cut");
    }

    /** The stored membership has the old addresses, and the pause would last for an hour. */
    private void shutDownAndRenumber() throws Exception {
        shell("m1", "mfsha member prefer m3");
        GuideDocument renumbering = page("networks");
        List<CodeBlock> blocks = renumbering.section("Move the site to other addresses");
        run(renumbering, blocks.get(0).steps(Hosts.TRIO));
        runFirstBlock("maintenance", "Shut down");
        run(renumbering, blocks.get(1).steps(Hosts.TRIO));
        shell("m1", "mfsha pause");
        onEveryHost("sed -i 's/10[.]77[.]0[.]/10.78.0./' /etc/hosts /etc/network/interfaces");
        for (String name : Hosts.TRIO) {
            hosts.machine(name).attempt("systemctl", "poweroff"); // The shutdown may kill the command.
        }
        for (String name : Hosts.TRIO) {
            hosts.machine(name).awaitShutdown();
        }

        for (String name : Hosts.TRIO.reversed()) {
            hosts.awaitReboot(name, "true");
        }

        assertHealthy("a shutdown and a renumbering");
        assertThat(shell("m2", "cat /etc/mfs/mfsha.cfg")).contains("CANDIDATES = m3@10.78.0.13");
    }

    private void leave() throws Exception {
        String leader = hosts.leader().orElseThrow().node();
        shell(leader, "mfsha leave --master --yes");
        onEveryHost("[ $(hostname) = " + leader + " ] || mfsha leave --yes");
        for (String name : Hosts.TRIO) {
            awaitWrites(name);
            assertThat(shell(name, LIST_LOSSES + "systemctl --failed --no-legend"))
                    .as(name)
                    .isEmpty();
        }
    }

    private void assertHealthy(String after) throws Exception {
        System.out.println(Instant.now() + ": checking after " + after);
        for (String name : Hosts.TRIO) {
            awaitWrites(name);
        }
        awaitRedundancy();
        assertThat(runner.alarms(after)).isEmpty();
    }

    /** The report of an old disk lasts for a minute. */
    private void awaitRedundancy() throws Exception {
        awaitStatus("m1", "(?s)Redundant: +yes(?!.*(Recovery:|no-voter-state))");
    }

    private void awaitStatus(String name, String regex) throws Exception {
        var expected = Pattern.compile(regex);
        String status =
                Await.lastValue(REPLICATION_TIMEOUT, () -> shell(name, "mfsha status || true"), expected.asPredicate());
        assertThat(status).containsPattern(expected);
    }

    private void awaitWrites(String name) throws Exception {
        Path confirmed = hosts.machine(name).file("/root/confirmed");
        Path errors = hosts.machine(name).file("/root/errors");
        int before = Files.readAllLines(confirmed).size();
        Await.until(
                "new writes on " + name,
                Duration.ofMinutes(3),
                () -> Files.size(errors) > 0 || Files.readAllLines(confirmed).size() > before + 1);
        assertThat(Files.readString(errors))
                .as("errors of the application on %s", name)
                .isEmpty();
    }

    /** Both standbys are equally suitable, so the one that happens to be ahead becomes the leader. */
    private void runWithAnySuccessor(GuideDocument document, List<Step> steps, String example) throws Exception {
        run(document, steps.stream().map(step -> step.withAnyValueFor(example)).toList());
    }

    /** Moves the leadership to the host that the next event expects as the leader, if another one has taken over. */
    private void makeLeader(String name) throws Exception {
        if (!hosts.leader().orElseThrow().node().equals(name)) {
            shell(name, "mfsha switchover " + name);
            assertHealthy("a switchover to " + name);
        }
    }

    private void runFirstBlock(String name, String section) throws Exception {
        GuideDocument page = page(name);
        run(page, page.section(section).getFirst().steps(Hosts.TRIO));
    }

    private void run(GuideDocument document, List<Step> steps) throws Exception {
        assertThat(steps).isNotEmpty();
        for (Step step : steps) {
            assertThat(runner.run(document, step)).isEmpty();
        }
    }

    private void onEveryHost(String script) throws Exception {
        for (String name : Hosts.TRIO) {
            shell(name, script);
        }
    }

    private String shell(String name, String script) throws IOException, InterruptedException {
        return hosts.machine(name).run("bash", "-ec", script);
    }
}
