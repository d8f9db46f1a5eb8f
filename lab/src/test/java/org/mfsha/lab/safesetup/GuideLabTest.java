package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.mfsha.lab.safesetup.GuideDocument.page;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.system.Await;
import org.mfsha.moosefs.copies.SuspectCopies;

/**
 * Runs every command of the operator's guide, in order, on realistic hosts and compares the output with the guide.
 * {@link FirstMonthLabTest} covers the quick start. Alternatives and emergency procedures have tests of their own,
 * which also check the result through a mount. {@link CodeBlock} describes how the code blocks are annotated for this
 * test.
 */
@Tag("long")
@RequiresLab
@Timeout(1200)
class GuideLabTest {
    private static final GuideDocument NEW_FILE_SYSTEM = page("setup").chapter("Start with an empty file system");
    private static final GuideDocument BACK_UP = page("backup").chapter("Back up the metadata");
    private static final GuideDocument HOST_DOWN = page("troubleshooting").chapter("A host is down");
    private static final GuideDocument ROLL_BACK = page("backup").chapter("Roll back the metadata");
    private static final GuideDocument REPLACE_HOST = page("nodes").chapter("Replace a host");

    /** The tasks in the order in which they are followed. Each starts from the state that the previous one leaves. */
    private static final List<GuideDocument> TOUR = List.of(
            NEW_FILE_SYSTEM,
            page("maintenance").chapter("Move the master to another host"),
            page("maintenance").chapter("Reboot a host"),
            page("maintenance").chapter("Use maintenance mode"),
            page("maintenance").chapter("Pause failover during network work"),
            page("change-settings"),
            page("nodes").chapter("Change the cluster key"),
            page("upgrade").chapter("Upgrade mfsha"),
            page("monitoring").chapter("Read the status"),
            page("troubleshooting").chapter("Errors and delays after a takeover"),
            page("monitoring").chapter("Set up alerts"),
            page("monitoring").chapter("Health checks"),
            page("setup").chapter("Run hooks when the master moves"),
            page("troubleshooting").chapter("A standby is not ready"),
            BACK_UP,
            HOST_DOWN,
            ROLL_BACK,
            REPLACE_HOST,
            page("troubleshooting").chapter("Read the logs, and report a bug"));

    private static final GuideDocument QUICK_START = GuideDocument.quickStartWithWitness();
    private static final GuideDocument OPTIONS = GuideDocument.quickStartWithWitness("docs/guide/setup.md");
    private static final String SETUP = "Create the cluster";

    private static final String TREE = "/mnt/mfs/projects";

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

    /**
     * Creates two files that each lack one chunk, which a snapshot still has. The chunk IDs go to /root/lost. A later
     * snapshot lacks these chunks too. The local copies in /root have the expected content.
     */
    private static final String CREATE_FILES_WITH_SNAPSHOTS = """
            mkdir -p /mnt/mfs/vm /mnt/mfs/snapshots && cd /mnt/mfs/vm
            for offset in 0 64 128; do
                head -c 20000 /dev/urandom | dd of=/root/disk.img bs=1M seek=$offset conv=notrunc status=none
            done
            head -c 20000 /dev/urandom >'/root/mail 1.db'
            cp --sparse=always /root/disk.img '/root/mail 1.db' .
            mfsmakesnapshot /mnt/mfs/vm /mnt/mfs/snapshots/monday
            for file in disk.img /root/disk.img; do printf new | dd of=$file conv=notrunc,fsync status=none; done
            printf lost | dd of=disk.img bs=64M seek=1 conv=notrunc,fsync status=none
            printf lost | dd of='mail 1.db' conv=notrunc,fsync status=none
            mfsmakesnapshot /mnt/mfs/vm /mnt/mfs/snapshots/tuesday
            { mfsfileinfo disk.img | grep 'chunk 1:'; mfsfileinfo 'mail 1.db'; } | grep -oE '[0-9A-F]{16}' >/root/lost
            """;

    private static final String REINSTALL = """
            rm -rf /var/lib/mfsha /root/backup /etc/mfs/*.cfg
            find /var/lib/mfs -mindepth 1 -delete
            dpkg --purge mfsha
            ssh root@w1 tar -C /root -c backup | tar -C /root -x
            """;

    private final List<String> failures = new ArrayList<>();
    private Hosts hosts;

    @BeforeEach
    void boot(@TempDir Path directory) throws Exception {
        assumeTrue(
                Files.isExecutable(Path.of("/usr/sbin/dropbear")),
                "dropbear is not installed: run scripts/setup --ssh");
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
    }

    /** Reports all deviations together, and also if the test could not continue after one of them. */
    @AfterEach
    void reportDeviations() {
        assertThat(failures).as("commands that do not behave as documented").isEmpty();
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    @Test
    void everyCommandInGuideProducesDocumentedOutput() throws Exception {
        var runner = new GuideRunner(hosts);
        run(runner, QUICK_START, "1. Install the package");
        for (GuideDocument task : TOUR) {
            prepare(task, runner);
            List<Step> steps = follow(runner, task);
            if (task.equals(NEW_FILE_SYSTEM)) { // It links to this setting, which the doctor recommends.
                run(runner, OPTIONS, "Enable fsync on the chunkservers");
            }
            if (!steps.stream().allMatch(GuideRunner::isReadOnly)) {
                failures.addAll(
                        runner.alarms(task.name() + ":" + steps.getFirst().line()));
            }
        }
        addChunkserver(runner);
        assertThat(shell("w1", "ls /mnt/mfs")).isEqualTo("projects");
        assertThat(shell("w1", "mfsha archive list --from /root/mfsha-m1")).contains("Restorable versions");

        follow(runner, page("nodes").chapter("Return to plain MooseFS"));

        assertThat(shell("w1", "ls /mnt/mfs")).isEqualTo("projects");
    }

    /** Runs the commands of a task, except those of separate blocks, and returns them. */
    private List<Step> follow(GuideRunner runner, GuideDocument task) throws Exception {
        List<Step> steps = task.blocks().stream()
                .filter(block -> !block.isSeparate())
                .flatMap(block -> block.steps(Hosts.NAMES).stream())
                .toList();
        run(runner, task, steps);
        return steps;
    }

    /** m1 has no chunkserver yet, so it stands for the new host. */
    private void addChunkserver(GuideRunner runner) throws Exception {
        GuideDocument page = page("nodes");
        for (Step step : stepsOf(page, "Add a chunkserver")) {
            run(runner, page, List.of(step.on("m1")));
        }
        Await.until(
                "the third chunkserver",
                Hosts.TIMEOUT,
                () -> shell("m1", "mfsha status").contains("Chunkservers: 3 connected"));
    }

    @Test
    void emergencyProceduresRecoverLostChunksAndResumeServiceWithoutALeader() throws Exception {
        hosts.startPlainMooseFs();
        var runner = new GuideRunner(hosts);
        run(runner, QUICK_START, QUICK_START.steps(SETUP));
        hosts.awaitSteadyState();

        recoverLostChunks(runner);
        replaceWrongCopies(runner);
        forceFailover(runner);
        startPlainMasterWithoutLeader(runner);
    }

    private void recoverLostChunks(GuideRunner runner) throws Exception {
        shell("w1", CREATE_FILES_WITH_SNAPSHOTS);
        for (String name : List.of("m2", "w1")) {
            shell(name, """
                    systemctl stop moosefs-chunkserver
                    for id in $(ssh root@w1 cat /root/lost); do rm /srv/chunks/*/chunk_${id}_*; done
                    rm -f /srv/chunks/.chunkdb
                    systemctl start moosefs-chunkserver
                    """);
        }
        shell("w1", "until mfscheckfile /mnt/mfs/existing | grep -E '2 (full )?copies'; do sleep 0.2; done");

        run(runner, page("damaged-files"), "Find the affected files");
        run(runner, page("damaged-files"), "Recover a file");
        runner.substitute("vm/disk.img", "vm/'mail 1.db'");
        runner.substitute("monday/disk.img", "monday/'mail 1.db'");
        runner.substitute("skip=1 seek=1", "skip=0 seek=0");
        GuideDocument page = page("damaged-files");
        for (Step step : stepsOf(page, "Recover a file")) {
            run(runner, page, List.of(new Step(step.line(), step.hosts(), step.command(), List.of())));
        }

        throughNewMount("cmp vm/disk.img /root/disk.img; cmp 'vm/mail 1.db' '/root/mail 1.db'");
        shell("w1", "rm -r /mnt/mfs/vm /mnt/mfs/snapshots");
    }

    /** Gives a copy on m2 the checksums and the data of another chunk, which follow a header of 1 KiB. */
    private void replaceWrongCopies(GuideRunner runner) throws Exception {
        shell("w1", """
                cd /mnt/mfs
                echo old | dd of=earlier conv=fsync status=none
                echo new | dd of=overwritten conv=fsync status=none
                mfsfileinfo earlier overwritten | grep -oE '[0-9A-F]{16}' >/root/pair
                """);
        // Until then, the leader itself would repair the copy when its chunkserver returns.
        Thread.sleep(SuspectCopies.WRITEBACK_TIME.plusSeconds(15));
        shell("m2", """
                set -- $(ssh root@w1 cat /root/pair)
                systemctl stop moosefs-chunkserver
                dd if=$(ls /srv/chunks/*/chunk_$1_*) of=$(ls /srv/chunks/*/chunk_$2_*) bs=1k skip=1 seek=1 conv=notrunc
                systemctl start moosefs-chunkserver
                """);
        String awaitCopies = "until mfscheckfile /mnt/mfs/%s | grep -E '2 (full )?copies'; do sleep 0.2; done";
        shell("w1", awaitCopies.formatted("overwritten"));

        run(runner, page("damaged-files"), "Find copies that differ");
        run(runner, page("damaged-files"), "Replace the wrong copies");

        shell("w1", awaitCopies.formatted("earlier"));
        assertThat(shell("m2", "ls /root/wrong-copies").lines()).hasSize(1);
        assertThat(shell("w1", "mfsfileinfo -c /mnt/mfs/overwritten")).doesNotContain("different");
        throughNewMount("grep new overwritten");
        shell("w1", "rm /mnt/mfs/earlier /mnt/mfs/overwritten");
    }

    private void forceFailover(GuideRunner runner) throws Exception {
        hosts.awaitSteadyState();
        shell("m2", "systemctl stop mfsha");
        shell("w1", "mkdir /mnt/mfs/only-on-m1");
        Await.until(
                "the witness to persist an in-sync set without m2",
                Hosts.TIMEOUT,
                () -> !shell("w1", "cat /var/lib/mfsha/in-sync").contains("m2"));
        hosts.crash("m1");
        shell("m2", "systemctl start mfsha");

        run(runner, page("no-leader"), "There is no leader");
        run(runner, page("no-leader"), "Force a failover");
        run(runner, page("troubleshooting"), "Move a service from a failed host");

        assertMountServes("existing");
    }

    private void startPlainMasterWithoutLeader(GuideRunner runner) throws Exception {
        hosts.awaitReboot("m1");
        Await.until(
                "the agent of m1",
                Hosts.TIMEOUT,
                () -> hosts.machine("m1").status().isPresent());
        hosts.awaitSteadyState();
        shell("m1", "systemctl stop mfsha");
        shell("w1", "mkdir /mnt/mfs/only-on-m2 && systemctl stop mfsha");
        Await.until(
                "the loss of the quorum", Hosts.TIMEOUT, () -> hosts.leader().isEmpty());

        run(runner, page("no-leader"), "Start a plain mfsmaster as the last resort");

        assertMountServes("existing", "only-on-m2");
        shell("m2", "systemctl is-active moosefs-master");
    }

    /** Combines two subjects, because each needs a cluster and the second destroys it. */
    @Test
    void setupCanBeUndoneAndUseANewVirtualIpAndACopyOfTheArchiveReplacesBothCandidates() throws Exception {
        hosts.startPlainMooseFs();
        var runner = new GuideRunner(hosts);
        List<Step> setup = QUICK_START.steps(SETUP);
        int adoption = setup.stream().map(Step::command).toList().indexOf("mfsha adopt");

        run(runner, QUICK_START, setup.subList(0, adoption));
        run(runner, OPTIONS, "Undo the setup");
        run(runner, OPTIONS, "Restore the addresses");
        assertThat(shell("m1", "hostname -I; cat /etc/network/interfaces")).doesNotContain("10.77.0.11");
        shell("m1", "systemctl restart moosefs-master");
        assertMountServes("existing");

        List<CodeBlock> steps = OPTIONS.section("Use a new virtual IP");
        editHostsFiles("s/11 m1/100 m1/");
        runner.acceptFindings("wrong-address");
        run(runner, OPTIONS, steps.getFirst());
        editHostsFiles("s/100 mfsmaster/101 mfsmaster/");
        run(runner, OPTIONS, steps.get(1));
        run(runner, OPTIONS, steps.getLast());
        hosts.awaitSteadyState();
        assertMountServes("existing");

        runner.substitute("10.77.0.100", "10.77.0.101");
        serveFromCopyOfArchive(runner);
    }

    private void editHostsFiles(String expression) throws Exception {
        for (String name : Hosts.NAMES) {
            shell(name, "sed -i '" + expression + "' /etc/hosts");
        }
    }

    private void serveFromCopyOfArchive(GuideRunner runner) throws Exception {
        shell("w1", "echo archived >/mnt/mfs/archived");
        shell("m1", "mfsha backup /root/backup");
        shell("m1", "tar -C /root -c backup | ssh root@w1 tar -C /root -x");
        shell("w1", "echo later >/mnt/mfs/later");
        shell("m1", "systemctl disable mfsha moosefs-master");
        hosts.crash("m1");
        hosts.crash("m2");
        hosts.awaitReboot("m1");
        shell("m1", REINSTALL);

        run(runner, page("backup"), "Restore from a backup");

        assertThat(shell("w1", "cat /mnt/mfs/archived")).isEqualTo("archived");
        assertMountServes("archived", "existing");
    }

    /** Asserts that the operator's mount can write and read, and that a new mount lists exactly the given names. */
    private void assertMountServes(String... names) throws Exception {
        assertThat(shell("w1", "cd /mnt/mfs; echo written | dd of=probe conv=fsync status=none; cat existing"))
                .isEqualTo("existing");
        assertThat(throughNewMount("cat probe; rm probe")).isEqualTo("written");
        assertThat(throughNewMount("ls").lines()).containsExactly(names);
    }

    private String throughNewMount(String script) throws Exception {
        return shell("w1", """
                mkdir -p /mnt/new; mfsmount /mnt/new >/dev/null 2>&1; cd /mnt/new
                %s
                cd; umount /mnt/new
                """.formatted(script));
    }

    private String shell(String host, String script) throws IOException, InterruptedException {
        return hosts.machine(host).run("bash", "-ec", script);
    }

    private static List<Step> stepsOf(GuideDocument document, String section) {
        return document.section(section).stream()
                .flatMap(block -> block.steps(Hosts.NAMES).stream())
                .toList();
    }

    private void run(GuideRunner runner, GuideDocument document, String section) throws Exception {
        run(runner, document, stepsOf(document, section));
    }

    private void run(GuideRunner runner, GuideDocument document, CodeBlock block) throws Exception {
        run(runner, document, block.steps(Hosts.NAMES));
    }

    private void run(GuideRunner runner, GuideDocument document, List<Step> steps) throws Exception {
        assertThat(steps).isNotEmpty();
        for (Step step : steps) {
            failures.addAll(runner.run(document, step));
        }
    }

    /** Sets up the situation that the given task assumes. */
    private void prepare(GuideDocument task, GuideRunner runner) throws Exception {
        if (task.equals(BACK_UP)) {
            runner.substitute("backup:", "root@w1:");
        } else if (task.equals(HOST_DOWN)) {
            shell("m2", "systemctl stop mfsha");
        } else if (task.equals(ROLL_BACK)) {
            shell("m2", "systemctl start mfsha");
            runner.substitute("2026-11-25 14:02:59", createAndRemoveDirectory());
        } else if (task.equals(REPLACE_HOST)) {
            run(runner, task, "If the host still has its configuration");
        }
    }

    /** Creates and removes a directory, and returns a time at which it existed. */
    private String createAndRemoveDirectory() throws Exception {
        Machine client = hosts.machine("w1");
        client.run("mkdir", TREE);
        String before = awaitNextSecond();
        awaitNextSecond();
        client.run("rmdir", TREE);
        return before;
    }

    /**
     * Sleeps until the next whole second and returns that time. Changelog timestamps have a resolution of one second.
     */
    private static String awaitNextSecond() throws InterruptedException {
        LocalDateTime now = LocalDateTime.now(GuideRunner.ZONE);
        LocalDateTime next = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        TimeUnit.MILLISECONDS.sleep(now.until(next, ChronoUnit.MILLIS) + 1);
        return TIME.format(next);
    }
}
