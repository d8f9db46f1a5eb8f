package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.ProblemId;

final class ReportTableTest {
    private static final long LATER = ReportTable.MAX_AGE.toNanos();
    private static final NodeReport HEALTHY = NodeReport.of(List.of());

    private final ReportTable table = new ReportTable();

    @BeforeEach
    void fetchFirstVersion() {
        assertThat(table.onAnnounced("m1", 1, 0)).isTrue();
        assertThat(table.current("m1", false, 0)).isEmpty();
        table.onFetched("m1", new Requests.Report(1, HEALTHY));
    }

    @Test
    void unchangedReportIsConfirmedWithoutAFetch() {
        assertThat(table.current("m1", false, LATER)).isEmpty();

        assertThat(table.onAnnounced("m1", 1, LATER)).isFalse();

        assertThat(table.current("m1", false, LATER)).contains(HEALTHY);
    }

    @Test
    void changedReportThatCannotBeFetchedBecomesUnknown() {
        assertThat(table.onAnnounced("m1", 2, 1)).isTrue();
        assertThat(table.onAnnounced("m1", 3, 2)).as("a concurrent fetch").isFalse();
        table.onFailed("m1", "timed out");

        assertThat(table.onAnnounced("m1", 3, LATER)).isTrue();
        assertThat(table.current("m1", false, LATER)).isEmpty();
        assertThat(table.missing("m1", 9430).message()).contains("timed out");
    }

    @Test
    void blockedPortIsNoticedAlthoughTheReportIsUnchanged() {
        long due = ReportTable.REFETCH_INTERVAL.toNanos();
        assertThat(table.onAnnounced("m1", 1, due - 1)).isFalse();
        assertThat(table.onAnnounced("m1", 1, due)).isTrue();
        table.onFailed("m1", "timed out");
        assertThat(table.current("m1", false, due)).as("after one failure").isPresent();

        assertThat(table.onAnnounced("m1", 1, due + LATER)).isTrue();
        assertThat(table.current("m1", false, due + LATER)).isEmpty();

        table.onFetched("m1", new Requests.Report(1, HEALTHY));
        assertThat(table.current("m1", false, due + LATER)).isPresent();
        assertThat(table.onAnnounced("m1", 1, due + LATER)).isFalse();
    }

    @Test
    void lateReplyIsAsOldAsItsRequest() {
        table.onAnnounced("m1", 2, 0);
        table.onAnnounced("m1", 3, LATER);
        table.onFetched("m1", new Requests.Report(2, HEALTHY));

        assertThat(table.current("m1", false, LATER)).isEmpty();
    }

    @Test
    void reportOfAStandbyDoesNotDescribeItAsTheLeader() {
        table.onAnnounced("m1", 2, 1);

        assertThat(table.current("m1", false, 1)).isPresent();
        assertThat(table.current("m1", true, 1)).isEmpty();
    }

    @Test
    void statusWaitsOnlyBrieflyAndNotAfterAFailure() {
        assertThat(table.waitNanos(0, 0)).isZero();
        table.onAnnounced("m1", 2, 0);
        assertThat(table.waitNanos(0, 0)).isPositive();
        assertThat(table.waitNanos(LATER, LATER)).isZero();

        table.onFailed("m1", "timed out");
        table.onAnnounced("m1", 2, LATER);
        assertThat(table.waitNanos(LATER, LATER)).isZero();
    }

    @Test
    void versionChangesOnlyWithTheReportOrTheProcess() {
        long first = table.publish("m2", HEALTHY, 0);
        var changed = NodeReport.of(List.of(ProblemId.DISK_FAILED.problem("m2", "", "")));

        assertThat(table.publish("m2", NodeReport.of(List.of()), 1)).isEqualTo(first);
        assertThat(table.publish("m2", changed, 2)).isNotEqualTo(first);
        assertThat(new ReportTable().publish("m2", HEALTHY, 0)).isNotEqualTo(first);
    }
}
