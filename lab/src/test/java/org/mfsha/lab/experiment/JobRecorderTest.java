package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.experiment.JobRecorder.Jobs;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Completion.Outcome;
import org.mfsha.lab.load.FileOperation;

class JobRecorderTest {
    private final JobRecorder recorder = new JobRecorder();

    @Test
    void countsFalseErrorsByErrnoButDoesNotListThemAsFailures() {
        record("inbox/a", 1, Outcome.REPEATED, "java.nio.file.NoSuchFileException: a");
        record("inbox/b", 1, Outcome.FAILED, "Input/output error");

        Jobs jobs = recorder.take();
        assertThat(jobs.errorsByErrno()).isEqualTo(Map.of("ENOENT", 1L, "EIO", 1L));
        assertThat(jobs.failures()).containsExactly("UNLINK inbox/b: Input/output error");
        assertThat(recorder.take().errors()).isEmpty();
    }

    @Test
    void discardsOnlyTheJobsOfAKilledHost() {
        record("unrelated-m1.1/f", 9, Outcome.FAILED, "Transport endpoint is not connected");
        record("unrelated-m2.1/f", 7, Outcome.FAILED, "Input/output error");
        record("unrelated-m2.1/g", 3, Outcome.ACKNOWLEDGED, "");
        recorder.discard("m1");

        Jobs jobs = recorder.take();
        assertThat(jobs.slowestMillis()).isEqualTo(Map.of("unrelated-m2", 7L));
        assertThat(jobs.errorsByErrno()).isEqualTo(Map.of("EIO", 1L));
    }

    @Test
    void excusesASnapshotOnlyIfTheMasterChangedBetweenItsQueries() {
        FileOperation snapshot = FileOperation.on(FileOperation.Kind.SNAPSHOT, "fsx/copy");
        recorder.accept(new Completion(snapshot, 0, 1, Outcome.FAILED, "fsx/file: different master process id"));
        recorder.accept(new Completion(snapshot, 0, 1, Outcome.FAILED, "Input/output error"));

        Jobs jobs = recorder.take();
        assertThat(jobs.errors()).hasSize(2);
        assertThat(jobs.withoutInterruptedSnapshots().failures())
                .containsExactly("SNAPSHOT fsx/copy: Input/output error");
    }

    private void record(String path, long millis, Outcome outcome, String detail) {
        FileOperation unlink = FileOperation.on(FileOperation.Kind.UNLINK, path);
        recorder.accept(new Completion(unlink, 0, millis * 1_000_000, outcome, detail));
    }
}
