package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * metalogger.
 *
 * @param archive a tar archive of a source tree, on a local disk
 */
record ApplicationTrial(ComparedClusters clusters, Path archive) {
    private static final int TURNS = 4;
    private static final String CLIENT = "client1";

    /** About 500 files. Short turns keep changes in the machine's speed from favouring one cluster. */
    private static final String TREE = "agent/src/main";

    /** Creates a trial that uses the committed sources of mfsha's agent, and warms up all clusters. */
    static ApplicationTrial prepare(ComparedClusters clusters, Path directory)
            throws IOException, InterruptedException {
        Path archive = Files.createDirectories(directory).resolve("tree.tar").toAbsolutePath();
        Commands.run("git", "-C", System.getProperty("mfsha.root"), "archive", "--output=" + archive, "HEAD", TREE);
        var trial = new ApplicationTrial(clusters, archive);
        for (Lab lab : clusters.labs().values()) {
            trial.runPrograms(lab);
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
                millis.put(name, runPrograms(clusters.lab(name)));
            }
            turns.add(millis);
        }
        long entries =
                Commands.run("tar", "--list", "--file=" + archive).lines().count();
        return Map.of("entries", entries, "bytes", Files.size(archive), "turns_ms", turns);
    }

    /** Returns the duration of each program in milliseconds. Each gets a new mount, so that nothing is cached. */
    private Map<String, Long> runPrograms(Lab lab) throws IOException, InterruptedException {
        Map<String, Long> millis = new LinkedHashMap<>();
        millis.put("extract", time(lab, "mkdir tree && tar --extract --file=\"$0\" --directory=tree"));
        millis.put("read", time(lab, "tar --compare --file=\"$0\" --directory=tree"));
        millis.put("remove", time(lab, "rm -r tree"));
        return millis;
    }

    /** Runs a script in the root of a new mount, with the archive as {@code $0}. */
    private long time(Lab lab, String script) throws IOException, InterruptedException {
        try (Lab.TemporaryMount mount = lab.mountTemporarily(CLIENT)) {
            // The shell measures, because starting it takes a noticeable part of the shortest program's time.
            String timed =
                    "cd \"$1\"; start=$(date +%s%N); { " + script + "; } || exit; echo $(($(date +%s%N) - start))";
            String nanos = Commands.run(
                    "sh", "-ec", timed, archive.toString(), mount.path().toString());
            return TimeUnit.NANOSECONDS.toMillis(Long.parseLong(nanos));
        }
    }
}
