package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Lab;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.system.Await;

/**
 * Runs the jobs {@code fsx} and {@code sqlite} on new mounts that {@link SlowPeers} affects. They compare every result
 * with a model, and know nothing about takeovers. For use by one thread.
 */
public final class ModelWorkload implements AutoCloseable {
    private static final int FILES_PER_DATABASE = 4;

    private final Lab lab;
    private final LoadBarrier barrier = new LoadBarrier();
    private final Findings findings = new Findings();
    private final List<Lab.TemporaryMount> mounts = new ArrayList<>();
    private final List<ModelLoad> loads = new ArrayList<>();

    /**
     * The results between two verifications.
     *
     * @param comparisons the number of results that were compared with a model
     */
    public record Report(long comparisons, List<Finding> findings) {
        /** The report of no work. */
        public static final Report NONE = new Report(0, List.of());

        /** Returns the sum of two reports. */
        public Report plus(Report other) {
            return new Report(
                    comparisons + other.comparisons,
                    Stream.concat(findings.stream(), other.findings.stream()).toList());
        }

        /** Returns the findings whose kind {@linkplain Finding.Kind#isViolation is a violation}. */
        public List<Finding> violations() {
            return findings.stream()
                    .filter(finding -> finding.kind().isViolation())
                    .toList();
        }

        /** Formats one count for each name of {@link #toJson}. */
        public static String summarize(Function<String, Object> counts) {
            return NONE.toJson().keySet().stream()
                    .map(name -> name + " " + counts.apply(name))
                    .collect(Collectors.joining(", "));
        }

        /** Returns the number of comparisons, and the descriptions of each kind of finding. */
        public Map<String, Object> toJson() {
            Map<String, Object> json = new LinkedHashMap<>(Map.of("comparisons", comparisons));
            for (Finding.Kind kind : Finding.Kind.values()) {
                json.put(
                        kind.name().toLowerCase(Locale.ROOT),
                        findings.stream()
                                .filter(finding -> finding.kind() == kind)
                                .map(Finding::toString)
                                .toList());
            }
            return json;
        }
    }

    /**
     * Starts the jobs in the new directories {@code fsx-NAME} and {@code sqlite-NAME}. Shared files are in
     * {@code fsx-common-NAME}, so that their delays are recorded separately.
     *
     * @param hosts each gets a mount. The first has the private files and the databases. If there are more, all share
     *     two further files
     * @param privateFiles their number; there is one database for every four of them
     * @param observer receives the operations as they complete, from several threads
     */
    public ModelWorkload(
            Lab lab, List<String> hosts, String name, int privateFiles, long seed, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        this.lab = lab;
        for (String host : hosts) {
            mounts.add(SlowPeers.mount(lab, host));
        }
        var random = new SplittableRandom(seed);
        var tools = new ClientTools(lab.host(hosts.getFirst()));
        Path first = mounts.getFirst().path();
        var fsx = new ModelLoad(tools, first, "fsx-" + name, barrier, observer);
        var sqlite = new ModelLoad(tools, first, "sqlite-" + name, barrier, observer);
        loads.addAll(List.of(fsx, sqlite));
        fsx.start("private", privateFiles, random, files(FsxFile.Type.PRIVATE, tools, mounts.subList(0, 1)));
        if (mounts.size() > 1) {
            var common = new ModelLoad(tools, first, "fsx-common-" + name, barrier, observer);
            loads.add(common);
            common.start("shared", 1, random, files(FsxFile.Type.SHARED, tools, mounts));
            common.start("resized", 1, random, files(FsxFile.Type.RESIZED, tools, mounts));
        }
        sqlite.start(
                "database",
                privateFiles / FILES_PER_DATABASE,
                random,
                (ledger, path, own) -> new SqliteDatabase(new OperationRunner(first, ledger), path, own, findings));
    }

    private ModelLoad.Factory files(FsxFile.Type type, ClientTools tools, List<Lab.TemporaryMount> users) {
        return (ledger, path, random) -> new FsxFile(
                type,
                tools,
                users.stream()
                        .map(mount -> new OperationRunner(mount.path(), ledger))
                        .toList(),
                path,
                random,
                findings);
    }

    /**
     * Waits until each thread has worked for this much longer. Its random pauses count, but long waits for the file
     * system do not.
     *
     * @param timeout applies to each thread
     */
    public void awaitWork(Duration work, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        for (ModelLoad.Progress progress :
                loads.stream().map(load -> load.progress(work)).toList()) {
            progress.await(timeout);
        }
    }

    /**
     * Pauses the jobs, and compares all files with their models, through their own mount and through a new one on
     * client2. Returns the results since the previous call.
     *
     * @throws TimeoutException if an operation or the comparison hangs for this time
     */
    public Report verify(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        return Await.within(
                "the comparison with the models",
                timeout.multipliedBy(2),
                () -> barrier.runPaused(timeout, () -> {
                    for (ModelLoad load : loads) {
                        load.settle();
                    }
                    try (Lab.TemporaryMount mount = lab.mountTemporarily("client2")) {
                        for (ModelLoad load : loads) {
                            load.checkStored(mount.path());
                            load.ledger()
                                    .takeAnomalies()
                                    .forEach(lost -> findings.add(Finding.Kind.WRONG_STORED_FILES, lost));
                            load.ledger().discardBefore(System.nanoTime());
                        }
                    }
                    return findings.take();
                }));
    }

    /**
     * Returns the results since the previous verification, after the jobs' mount has died. It does not read the files
     * through a new mount, which would wait for up to two minutes for the chunks that the dead mount has locked.
     */
    public Report takeUnverified() {
        return findings.take();
    }

    /** Stops the jobs, and removes their mounts. */
    @Override
    public void close() throws IOException {
        loads.forEach(Load::close);
        for (Lab.TemporaryMount mount : mounts) {
            mount.close();
        }
    }
}
