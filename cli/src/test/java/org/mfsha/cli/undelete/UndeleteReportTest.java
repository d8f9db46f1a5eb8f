package org.mfsha.cli.undelete;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.undelete.Outcome;
import org.mfsha.moosefs.undelete.Removal;
import org.mfsha.moosefs.undelete.Undelete.Item;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.node.archive.Timestamps;
import org.mfsha.node.status.RecordJson;

class UndeleteReportTest {
    private static final String ODD = "/top/\u001b\udcff\n";
    private static final List<Item> ITEMS = List.of(
            new Item("/top", Inode.Type.DIRECTORY, Outcome.FROM_ARCHIVE, Optional.empty(), false),
            new Item(ODD, Inode.Type.DIRECTORY, Outcome.REFUSED, Optional.of("quota exceeded"), false),
            new Item(ODD + "/f", Inode.Type.FILE, Outcome.REFUSED, Optional.of("quota exceeded"), true));

    private final List<String> lines = new ArrayList<>();
    private final UndeleteReport report = new UndeleteReport(
            List.of(new Removal(7, 9, 2_000, 2_000, 3, List.of()), new Removal(2, 2, 1_000, 1_000, 1, List.of())),
            ITEMS::stream,
            lines::add);

    @Test
    void planHasTheCountsAndATimeThatIncludesAnEarlierRemoval() {
        report.printPlan();

        assertThat(lines.get(1)).contains("of 1 entry").endsWith("--at '" + Timestamps.format(999) + "'.");
        assertThat(lines)
                .endsWith("Plan:", "        1  restore from the archive", "        2  skip: mfsmaster has refused it");
    }

    @Test
    void resultNamesAFailedDirectoryWithoutItsEntriesOrControlCharacters() {
        report.printResult();

        assertThat(lines).containsExactly("/top/???: mfsmaster has refused it (quota exceeded)", "Restored 1 entry.");
        assertThat(report.failed()).isEqualTo(2);
    }

    @Test
    void dryRunListsEveryEntry() {
        report.printDryRun();

        assertThat(lines).hasSize(4).contains("/top/???/f: skip: mfsmaster has refused it");
    }

    @Test
    void jsonKeepsEveryByteOfAName() {
        report.printJson(true);

        Map<?, ?> parsed = RecordJson.parse(Map.class, String.join("\n", lines));
        assertThat(parsed.get("failed")).isEqualTo(2);
        assertThat(((List<?>) parsed.get("entries")).get(1))
                .isEqualTo(Map.of("path", ODD, "type", "directory", "outcome", "refused", "detail", "quota exceeded"));
    }
}
