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
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Commands;

/**
 * Times ordinary programs on a real mount, with mfsha's default settings and with a plain mfsmaster that has a
 * metalogger. Each program gets a new mount, so that nothing is cached.
 *
 * @param archive a tar archive of a source tree, on a local disk
 */
record ApplicationTrial(ComparedClusters clusters, Path archive) {
    private static final int TURNS = 2;
    private static final String CLIENT = "client1";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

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

    /** Creates a trial that uses committed sources of mfsha's agent, and warms up all clusters. */
    static ApplicationTrial prepare(ComparedClusters clusters, Path directory)
            throws IOException, InterruptedException, TimeoutException {
        Path archive = Files.createDirectories(directory).resolve("tree.tar").toAbsolutePath();
        var trial = new ApplicationTrial(clusters, archive);
        trial.shell(Path.of(System.getProperty("mfsha.root")), ARCHIVE);
        for (Lab lab : clusters.labs().values()) {
            lab.awaitChunkserverDisks(TIMEOUT);
            trial.shell(lab.mount(CLIENT), EXTRACT + " && rm -r tree");
        }
        return trial;
    }

    /** Runs the trial. It fails if replication was not synchronous throughout. */
    Result run() throws IOException, InterruptedException, TimeoutException {
        return clusters.measure(this::runTurns);
    }

    private Map<String, Object> runTurns() throws IOException, InterruptedException {
        List<Map<String, Object>> turns = new ArrayList<>();
        for (int turn = 0; turn < TURNS; turn++) {
            Map<String, Object> millis = new LinkedHashMap<>();
            for (String name : clusters.order(turn)) {
                millis.put(name, timePrograms(clusters.lab(name)));
            }
            turns.add(millis);
        }
        long entries =
                Commands.run("tar", "--list", "--file=" + archive).lines().count();
        return Map.of("entries", entries, "bytes", Files.size(archive), "turns_ms", turns);
    }

    private Map<String, Long> timePrograms(Lab lab) throws IOException, InterruptedException {
        Map<String, Long> millis = new LinkedHashMap<>();
        millis.put("extract", time(lab, SERIALIZE_MOUNT, EXTRACT));
        millis.put("read", time(lab, "", "tar --compare --file=\"$0\" --directory=tree"));
        millis.put("remove", time(lab, "", "rm -r tree"));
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
