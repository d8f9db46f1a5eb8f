package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ParsedEntryTest {
    @Test
    void parsesEntryWrittenByRealMaster() throws Exception {
        ParsedEntry entry = parse("3: 1795367653|CREATE(1,a%2Cb,2,511,18,0,0,0):7");
        assertThat(entry.version()).isEqualTo(3);
        assertThat(entry.timestampSeconds()).isEqualTo(1795367653L);
        assertThat(entry.operation()).isEqualTo(ChangelogOperation.CREATE);
        assertThat(entry.arguments()).containsExactly("1", "a%2Cb", "2", "511", "18", "0", "0", "0");
        assertThat(entry.numericResult()).isEqualTo(7);
    }

    @Test
    void doesNotTreatBracketsInNameAsList() throws Exception {
        assertThat(parse("9: 5|MOVE(1,[1,2,3]):4").arguments()).containsExactly("1", "[1", "2", "3]");
    }

    @Test
    void parsesEmptyArgumentListAndLargestNumber() throws Exception {
        ParsedEntry entry = parse("9: 5|SESSION():9223372036854775807,0");
        assertThat(entry.arguments()).isEmpty();
        assertThat(entry.numericResults()).containsExactly(Long.MAX_VALUE, 0L);
        assertThatThrownBy(() -> entry.number(0)).hasMessageContaining("has only 0 arguments");
        assertThat(parse("9: 5|IDLE()").numericResults()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-1", "+1", "1a", "9223372036854775808", "18446744073709551617"})
    void rejectsInvalidNumber(String number) throws Exception {
        ParsedEntry entry = parse("9: 5|LENGTH(1," + number + "):1," + number);
        assertThatThrownBy(() -> entry.number(1)).hasMessageContaining("invalid number");
        assertThatThrownBy(entry::numericResults).hasMessageContaining("invalid number");
    }

    @Test
    void keepsEmptyLastArgument() throws Exception {
        assertThat(parse("9: 5|SETPATH(4,)").arguments()).containsExactly("4", "");
    }

    @Test
    void parsesGroupListOfSnapshotAsOneArgument() throws Exception {
        ParsedEntry entry = parse("9: 5|SNAPSHOT(2,1,[n,0,0,0,[4,5],18):1,2,3,4,5,6");
        assertThat(entry.arguments()).contains("[4,5]").hasSize(8);
        assertThat(entry.result()).contains("1,2,3,4,5,6");
    }

    @Test
    void parsesNestedParenthesesAsPartOfOneArgumentOrResult() throws Exception {
        ParsedEntry storageClass = parse("3: 5|SCSET(scA,1,1,two %28copies%29,0,0,C(0:0:0),K(2:0:255),A(1:0:65:255),"
                + "T(1:0:0:255),1,(1:24:0),0,0,C0,C0,FF,FF):5");
        assertThat(storageClass.arguments()).hasSize(18).contains("K(2:0:255)", "(1:24:0)");
        assertThat(storageClass.numericResult()).isEqualTo(5);

        ParsedEntry recovered = parse("4: 5|TRASH_RECOVER(7,1,,0,0,0,0):(p/q)");
        assertThat(recovered.operation()).isEqualTo(ChangelogOperation.TRASH_RECOVER);
        assertThat(recovered.arguments()).containsExactly("7", "1", "", "0", "0", "0", "0");
        assertThat(recovered.result()).contains("(p/q)");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "7: IDLE(); no valid timestamp",
                "7: x|IDLE(); no valid timestamp",
                "7: 4294967296|IDLE(); no valid timestamp",
                "7: 1|IDLE; followed by an argument list",
                "7: 1|(1); followed by an argument list",
                "7: 1|idle(); no recognized operation",
                "7: 1|ODDITY(); no recognized operation",
                "7: 1|PURGE(1(2); no closing parenthesis",
                "7: 1|PURGE(1)x; unexpected text after its arguments",
                "7: 1|PURGE(1):; unexpected text after its arguments",
                "7:1|A(1); missing space",
                "0: 1|A(1); out of range",
                "99999999999999999999: 1|A(1); does not start with a version",
                "x: 1|A(1); invalid character"
            })
    void rejectsMalformedLineWithReason(String line, String reason) {
        assertThatThrownBy(() -> parse(line))
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining(reason);
    }

    private static ParsedEntry parse(String line) throws MetadataException {
        return ParsedEntry.parse(ChangelogEntry.split(line));
    }

    @Test
    void extractsTimestampWithoutParsingWholeEntry() {
        assertThat(new ChangelogEntry(5, "1790000000|CREATE(1,a|b,1,420,0,0,0,0):7").seconds())
                .hasValue(1_790_000_000L);
        for (String text : new String[] {"CREATE(1,a|b)", "|ACCESS(1)", "12x|ACCESS(1)", "12345678901|ACCESS(1)"}) {
            assertThat(new ChangelogEntry(5, text).seconds()).as(text).isEmpty();
        }
    }
}
