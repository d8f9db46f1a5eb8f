package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ChangelogEntryTest {
    private static final String TORN = "156806: 1790000000|CREATE(40431,d6496,2,511,18,0,0,0):8123";
    private static final ChangelogEntry NEXT = new ChangelogEntry(156_807, "1790000001|FLOCK(5,17,0,U)");

    @Test
    void recoversEntryThatFollowsEntryTornAtAnyOffset() throws MetadataException {
        for (int length = 0; length <= TORN.length(); length++) {
            String line = TORN.substring(0, length) + NEXT.version() + ": " + NEXT.text();

            assertThat(ChangelogEntry.splitLast(line, 156_805)).as(line).isEqualTo(NEXT);
        }
    }

    @Test
    void recoversEntryWhoseVersionHasOneMoreDigit() throws MetadataException {
        assertThat(ChangelogEntry.splitLast("998: 17900001000: 1790000001|FLOCK(5,17,0,U)", 997)
                        .version())
                .isEqualTo(1_000);
        assertThat(ChangelogEntry.splitLast("1000: 1790000001|FLOCK(5,17,0,U)", 999)
                        .version())
                .isEqualTo(1_000);
    }

    @Test
    void doesNotSplitAtFileNameThatResemblesAnEntry() throws MetadataException {
        String text = "1790000000|CREATE(1,7: 5|FLOCK%28 a|b,1,420):8";

        assertThat(ChangelogEntry.splitLast("6: " + text, 5)).isEqualTo(new ChangelogEntry(6, text));
    }

    @Test
    void masksTheLongestEntryInALineThatMooseFs3ReadsAtOnce() {
        var entry = new ChangelogEntry(8, "1|SESADD(" + "a".repeat(ChangelogEntry.MAX_TEXT_CHARS - 10));

        assertThat(entry.maskedBytes().length).isLessThan(200_000);
        assertThat(entry.maskedBytes())
                .asString()
                .startsWith("8: 1|IDLE()#SESADD(a")
                .endsWith("a\n");
    }

    @Test
    void recognizesEveryOperationOnlyByItsExactName() {
        for (ChangelogOperation operation : ChangelogOperation.values()) {
            String name = operation.name();
            assertThat(new ChangelogEntry(1, "5|" + operation.format(7, "a|b")).operation())
                    .contains(operation);
            // The last two are in the operation's own bucket of the hash table.
            String longer = name + "_".repeat(255) + name.substring(name.length() - 1);
            for (String other : List.of(name + "2", "X" + name, name.charAt(0) + "_" + name.substring(2), longer)) {
                assertThat(new ChangelogEntry(1, "5|" + other + "()").operation())
                        .as(other)
                        .isEmpty();
            }
            assertThat(new ChangelogEntry(1, "5|" + name).operation()).isEmpty();
            assertThat(new ChangelogEntry(1, name + "()").operation()).isEmpty();
        }
    }

    @Test
    void entriesAreEqualIfVersionAndTextAre() {
        assertThat(new ChangelogEntry(NEXT.version(), NEXT.text()))
                .isEqualTo(NEXT)
                .hasSameHashCodeAs(NEXT)
                .isNotEqualTo(new ChangelogEntry(1, NEXT.text()))
                .isNotEqualTo(NEXT.asNoOp());
    }

    @Test
    void rejectsLineThatContainsNoEntry() {
        assertThatThrownBy(() -> ChangelogEntry.splitLast("what is this", 5)).isInstanceOf(MetadataException.class);
        assertThatThrownBy(() -> ChangelogEntry.splitLast("", 5)).isInstanceOf(MetadataException.class);
    }
}
