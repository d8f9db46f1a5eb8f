package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Commands;

/**
 * Times ordinary programs on a real mount, with mfsha's default settings and with a plain mfsmaster that has a
 * metalogger. Each program gets a new mount, so that nothing is cached.
 *
 * @param archive a tar archive of a source tree, on a local disk; the same path with {@code .list} names its files
 */
record ApplicationTrial(ComparedClusters clusters, Programs programs, Path archive) {
    private static final int TURNS = 2;
    private static final String CLIENT = "client1";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final int WRITTEN_BYTES = 4096;
    private static final int SCATTERED_FILES = 30;

    /** Archives 150 files. Short turns keep changes in the machine's speed from favouring one cluster. */
    private static final String ARCHIVE = """
            git ls-tree -r --name-only HEAD agent/src/main | sed -n 1,150p >"$0.list"
            xargs git archive --output="$0" HEAD <"$0.list"
            """;

    private static final String EXTRACT = "mkdir tree && tar --extract --file=\"$0\" --directory=tree";

    /**
     * Keeps the threads of the current directory's mfsmount from interrupting each other. Its write worker misses a
     * close that arrives while it processes the chunkserver's last reply, and then sleeps for 100 ms
     * ({@code writedata.c}, 4.59.2). tar has this timing only with the plain mfsmaster, which would hide mfsha's cost.
     */
    private static final String SERIALIZE_MOUNT = """
            pid=$(pgrep --full "^[^ ]*mfsmount .*${PWD##*/}")
            taskset --all-tasks --pid --cpu-list "$(taskset --pid --cpu-list $$ | grep -o '[0-9]*$')" $pid
            chrt --all-tasks --fifo --pid 1 $pid
            """;

    /** Makes the next read of each file update its access time, as the first read of a day does. */
    private static final String RESET_ACCESS_TIMES = "cd tree && xargs -P 16 -n 10 touch -c -a -d @1 <\"$0.list\"";

    /** Selects the programs of a trial. */
    enum Programs {
        /** Extracts the tree, compares it with the archive, and removes it. */
        ARCHIVING,
        /** Reads the tree, alone and while another mount writes small files in another directory. */
        READING
    }

    /** Creates a trial that uses committed sources of mfsha's agent, and warms up all clusters. */
    static ApplicationTrial prepare(ComparedClusters clusters, Programs programs, Path directory)
            throws IOException, InterruptedException, TimeoutException {
        Path archive = Files.createDirectories(directory).resolve("tree.tar").toAbsolutePath();
        var trial = new ApplicationTrial(clusters, programs, archive);
        trial.shell(Path.of(System.getProperty("mfsha.root")), ARCHIVE);
        for (Lab lab : clusters.labs().values()) {
            lab.awaitChunkserverDisks(TIMEOUT);
            trial.shell(lab.mount(CLIENT), programs == Programs.READING ? EXTRACT : EXTRACT + " && rm -r tree");
            if (programs == Programs.READING) {
                createScatteredFiles(lab);
            }
        }
        return trial;
    }

    /** Creates files whose inode numbers are so far apart that each open waits for the standby. */
    private static void createScatteredFiles(Lab lab) throws IOException, InterruptedException {
        Path mount = lab.mount(CLIENT);
        Path directory = Files.createDirectory(mount.resolve("scattered"));
        var tools = new ClientTools(lab.host(CLIENT));
        for (int i = 0; i < SCATTERED_FILES; i++) {
            tools.run("mfsmakesnapshot", mount + "/tree", mount + "/gap" + i);
            Files.write(directory.resolve("f" + i), new byte[WRITTEN_BYTES]);
        }
    }

    /** Runs the trial. It fails if replication was not synchronous throughout. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        return clusters.measure(this::runTurns);
    }

    private Map<String, Object> runTurns() throws IOException, InterruptedException, TimeoutException {
        List<Map<String, Object>> turns = new ArrayList<>();
        for (int turn = 0; turn < TURNS; turn++) {
            Map<String, Object> millis = new LinkedHashMap<>();
            for (String name : clusters.order(turn)) {
                Lab lab = clusters.lab(name);
                millis.put(name, programs == Programs.READING ? timeReading(lab) : timeArchiving(lab));
            }
            turns.add(millis);
        }
        long entries =
                Commands.run("tar", "--list", "--file=" + archive).lines().count();
        return Map.of("entries", entries, "bytes", Files.size(archive), "turns_ms", turns);
    }

    private Map<String, Long> timeArchiving(Lab lab) throws IOException, InterruptedException {
        Map<String, Long> millis = new LinkedHashMap<>();
        millis.put("extract_with_race", time(lab, "", EXTRACT));
        millis.put("read", time(lab, "", "tar --compare --file=\"$0\" --directory=tree"));
        millis.put("remove", time(lab, "", "rm -r tree"));
        millis.put("extract", time(lab, SERIALIZE_MOUNT, EXTRACT));
        shell(lab.mount(CLIENT), "rm -r tree");
        return millis;
    }

    private Map<String, Long> timeReading(Lab lab) throws IOException, InterruptedException, TimeoutException {
        Map<String, Long> millis = timeReaders(lab, "");
        millis.put("cat_scattered", time(lab, "", "cat scattered/*"));
        Path directory = Files.createTempDirectory(lab.mount(CLIENT), "writer");
        try (var writer = new SequentialJobs()) {
            writer.start(
                    "writer",
                    Duration.ZERO,
                    number -> Files.write(directory.resolve("f" + number), new byte[WRITTEN_BYTES]));
            writer.awaitProgress(1, TIMEOUT);
            millis.putAll(timeReaders(lab, "_beside_writer"));
            writer.stop(TIMEOUT);
        }
        return millis;
    }

    private Map<String, Long> timeReaders(Lab lab, String suffix) throws IOException, InterruptedException {
        shell(lab.mount(CLIENT), RESET_ACCESS_TIMES);
        Map<String, Long> millis = new LinkedHashMap<>();
        millis.put("stat" + suffix, time(lab, "", "cd tree && xargs stat --format=%s <\"$0.list\""));
        millis.put("list" + suffix, time(lab, "", "ls -lR tree"));
        millis.put("cat" + suffix, time(lab, "", "cd tree && xargs cat <\"$0.list\""));
        return millis;
    }

    /** Runs two scripts in the root of a new mount, and returns the duration of the second in milliseconds. */
    private long time(Lab lab, String preparation, String script) throws IOException, InterruptedException {
        try (Lab.TemporaryMount mount = lab.mountTemporarily(CLIENT)) {
            shell(mount.path(), preparation);
            // The shell measures, because starting it takes a noticeable part of the shortest program's time.
            String timed =
                    "start=$(date +%s%N); { " + script + "; } >/dev/null || exit; echo $(($(date +%s%N) - start))";
            return TimeUnit.NANOSECONDS.toMillis(Long.parseLong(shell(mount.path(), timed)));
        }
    }

    /** Runs one command per line in a directory, with the archive as {@code $0}, and returns the output. */
    private String shell(Path directory, String script) throws IOException, InterruptedException {
        String line = "cd \"$1\"; " + script.replace('\n', ';');
        return Commands.run("sh", "-ec", line, archive.toString(), directory.toString());
    }
}
