package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.safesetup.GuideDocument.page;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Sets up and checks the site of the first-month test, from the built packages and as the guide describes. It has
 * three hosts with all roles, and a client with {@code mfsha-client}. A service on each of the four holds a lock, and
 * writes throughout. A power cut kills a machine's processes, but keeps its page cache. Not thread-safe.
 */
final class MonthSite {
    static final GuideDocument QUICK_START = page("quick-start");
    static final List<String> ALL_HOSTS =
            Stream.concat(Hosts.TRIO.stream(), Stream.of(Hosts.CLIENT)).toList();

    /** MooseFS needs a pass of its chunk loop to replace a missed copy. */
    static final Duration REPLICATION_TIMEOUT = Duration.ofMinutes(8);

    /** Writes files and a log, and records on the local disk what fsync has confirmed, and any error. */
    private static final String INSTALL_APPLICATION = """
            mkdir -p /mnt/mfs
            echo 'mfsmount /mnt/mfs fuse _netdev 0 0' >/etc/fstab
            touch /root/confirmed /root/errors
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
    private static final String THROUGH_NEW_MOUNT = """
            mkdir -p /mnt/new; mfsmount /mnt/new >/dev/null 2>&1 </dev/null; cd /mnt/new
            trap 'cd; umount /mnt/new' EXIT
            """;

    private static final String LIST_LOSSES = """
            confirmed=$(cat); cd app
            cat $confirmed | diff - <(echo "$confirmed")
            grep -avxFf <(grep -ah '' *.log) <<<"$confirmed" || true
            """;

    private static final String BOOT_ID = "/proc/sys/kernel/random/boot_id";

    private final Hosts hosts;
    private final GuideRunner runner;

    private MonthSite(Hosts hosts) throws IOException, InterruptedException {
        this.hosts = hosts;
        hosts.startPlainMooseFs();
        runner = new GuideRunner(hosts);
    }

    /**
     * Boots the hosts, and follows the quick start while the services write. m1 is then the leader of a healthy site.
     *
     * @param directory an empty working directory
     */
    static MonthSite create(Path directory) throws Exception {
        Hosts hosts = Hosts.boot(directory, PackageFile.built(".deb"), ALL_HOSTS);
        boolean complete = false;
        try {
            var site = new MonthSite(hosts);
            site.setUp();
            complete = true;
            return site;
        } finally {
            if (!complete) {
                hosts.saveLogsAndClose();
            }
        }
    }

    private void setUp() throws Exception {
        long seconds = Cluster.CHUNK_LOOP.toSeconds(); // A pass would take five minutes.
        shell("m1", "echo 'CHUNKS_LOOP_MIN_TIME = " + seconds + "' >>/etc/mfs/mfsmaster.cfg; mfsmaster reload");
        on(ALL_HOSTS, INSTALL_APPLICATION);
        String mount = shell("m1", "pgrep mfsmount");

        runner.acceptFindings("mount-at-boot", "service-before-mount");
        for (Step step : QUICK_START.steps("Create the cluster", Hosts.TRIO)) {
            if (step.command().equals("mfsha adopt")) {
                assertThat(shell("m1", "mfsha status --wait")).doesNotContain("Problems");
            }
            run(QUICK_START, List.of(step));
        }
        makeMountsAndServicesWait();
        runFirstBlock("setup", "Enable fsync on the chunkservers");

        assertHealthy("the quick start");
        assertThat(shell("m1", "pgrep mfsmount")).isEqualTo(mount);
    }

    private void makeMountsAndServicesWait() throws Exception {
        Files.copy(PackageFile.client(), hosts.machine(Hosts.CLIENT).file("/root/mfsha-client.deb"));
        shell(Hosts.CLIENT, "dpkg --install /root/mfsha-client.deb");

        List<CodeBlock> forNodes = page("setup")
                .chapter("Make mounts and services wait for a leader")
                .blocks();
        List<CodeBlock> forClient =
                page("setup").chapter("Make a client without mfsha wait").blocks();
        for (String name : ALL_HOSTS) {
            List<CodeBlock> files = name.equals(Hosts.CLIENT) ? forClient : forNodes;
            Files.write(hosts.machine(name).file("/etc/fstab"), files.getFirst().text());
            editUnit(name, "app.service", String.join("\n", forNodes.getLast().text()));
        }
    }

    Hosts hosts() {
        return hosts;
    }

    GuideRunner runner() {
        return runner;
    }

    /** Returns the status of the leader, which must exist. */
    AgentStatus leader() {
        return hosts.leader().orElseThrow();
    }

    /** Overrides settings of a unit, as {@code systemctl edit} does. */
    void editUnit(String name, String unit, String settings) throws IOException, InterruptedException {
        Path directory = hosts.machine(name).file("/etc/systemd/system/" + unit + ".d");
        Files.writeString(Files.createDirectories(directory).resolve("override.conf"), settings + "\n");
        shell(name, "systemctl daemon-reload");
    }

    /** Returns the value of a property of a unit, such as {@code ActiveState}. */
    String unitProperty(String name, String unit, String property) throws IOException, InterruptedException {
        return hosts.machine(name).run("systemctl", "show", "--value", "--property=" + property, unit);
    }

    /** Asserts that all services write without an error, that the site is redundant, and that nothing is reported. */
    void assertHealthy(String after) throws Exception {
        System.out.println(Instant.now() + ": checking after " + after);
        awaitWrites(ALL_HOSTS);
        awaitRedundancy();
        assertThat(runner.alarms(after)).isEmpty();
        assertThat(shell(Hosts.CLIENT, "systemctl --failed --no-legend")).isEmpty();
        for (String name : Hosts.TRIO) {
            assertAgentHasStoredBootIdOfItsMachine(name);
        }
        System.out.println(Instant.now() + ": healthy after " + after);
    }

    /** An agent that read the ID of the real kernel would take a power cut for its own restart. */
    private void assertAgentHasStoredBootIdOfItsMachine(String name) throws Exception {
        String bootId = bootId(name);
        assertThat(bootId).isNotEqualTo(Files.readString(Path.of(BOOT_ID)).strip());
        String ledger = Await.lastValue(
                Hosts.TIMEOUT, () -> shell(name, "cat /var/lib/mfsha/local-mounts"), text -> text.contains(bootId));
        assertThat(ledger)
                .as("the mounts that the agent on %s has recorded", name)
                .contains(bootId);
    }

    String bootId(String name) throws IOException, InterruptedException {
        return shell(name, "cat " + BOOT_ID);
    }

    /** The report of an old disk lasts for a minute. */
    void awaitRedundancy() throws Exception {
        // Polling the command would take CPU time from the repair.
        awaitOutput("m1", "curl -s localhost:9431/redundant || true", "can lose any one host");
        awaitStatus("m1", "(?s)Redundant: +yes(?!.*(Recovery:|no-voter-state))");
    }

    void awaitStatus(String name, String regex) throws Exception {
        awaitOutput(name, "mfsha status || true", regex);
    }

    /** Repeats a script until its output contains a match. */
    void awaitOutput(String name, String script, String regex) throws Exception {
        var expected = Pattern.compile(regex);
        assertThat(Await.lastValue(REPLICATION_TIMEOUT, () -> shell(name, script), expected.asPredicate()))
                .containsPattern(expected);
    }

    /** Waits until the service on each of these hosts has written again, and asserts that it has had no error. */
    void awaitWrites(List<String> names) throws Exception {
        List<Integer> before = new ArrayList<>();
        for (String name : names) {
            before.add(confirmed(List.of(name)).size());
        }
        for (String name : names) {
            Path errors = hosts.machine(name).file("/root/errors");
            int count = before.removeFirst();
            Await.until(
                    "new writes on " + name,
                    Duration.ofMinutes(3),
                    () -> Files.size(errors) > 0 || confirmed(List.of(name)).size() > count + 1);
            assertThat(Files.readString(errors))
                    .as("errors of the application on %s", name)
                    .isEmpty();
        }
    }

    /** Returns the names of the files whose writes have been confirmed to the services on these hosts. */
    List<String> confirmed(List<String> names) throws IOException {
        List<String> files = new ArrayList<>();
        for (String name : names) {
            files.addAll(Files.readAllLines(hosts.machine(name).file("/root/confirmed")));
        }
        return files;
    }

    /** Asserts that each of these files of the services has its content, and its line in a log. */
    void assertStored(List<String> confirmed) throws IOException, InterruptedException {
        assertThat(confirmed).isNotEmpty();
        Commands.Result losses = hosts.machine(Hosts.CLIENT)
                .runWithInput(String.join("\n", confirmed), "bash", "-ec", THROUGH_NEW_MOUNT + LIST_LOSSES);
        assertThat(losses.output()).as("confirmed writes that are not stored").isEmpty();
        assertThat(losses.exit()).isZero();
    }

    void assertNothingLost() throws IOException, InterruptedException {
        assertStored(confirmed(ALL_HOSTS));
    }

    /** Runs a script in the root directory of a new mount on the client, and returns its output. */
    String throughNewMount(String script) throws IOException, InterruptedException {
        return shell(Hosts.CLIENT, THROUGH_NEW_MOUNT + script);
    }

    /** Moves the leadership to the host that the next event expects as the leader, if another one has taken over. */
    void makeLeader(String name) throws Exception {
        if (!leader().node().equals(name)) {
            shell(name, "mfsha switchover " + name);
            assertHealthy("a switchover to " + name);
        }
    }

    void runFirstBlock(String name, String section) throws Exception {
        GuideDocument page = page(name);
        run(page, page.section(section).getFirst());
    }

    void run(GuideDocument document, CodeBlock block) throws Exception {
        run(document, block.steps(Hosts.TRIO));
    }

    /** Runs commands of the guide, and asserts that they behave as it shows. */
    void run(GuideDocument document, List<Step> steps) throws Exception {
        assertThat(steps).isNotEmpty();
        for (Step step : steps) {
            assertThat(runner.run(document, step)).isEmpty();
        }
    }

    /** Like {@link #run}, but the output may name another host in place of the given one. */
    void runWithAnyHostFor(String example, GuideDocument document, List<Step> steps) throws Exception {
        run(document, steps.stream().map(step -> step.withAnyValueFor(example)).toList());
    }

    void on(List<String> names, String script) throws IOException, InterruptedException {
        for (String name : names) {
            shell(name, script);
        }
    }

    String shell(String name, String script) throws IOException, InterruptedException {
        return hosts.machine(name).run("bash", "-ec", script);
    }
}
