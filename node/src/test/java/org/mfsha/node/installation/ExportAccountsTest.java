package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

final class ExportAccountsTest {
    private static final ExportAccounts KNOWN = ExportAccounts.decode(List.of(
            "account USER 11:12 web", "account USER 0:3 0", "account USER 7:8 7", "account GROUP 20 domain users"));

    static SharedConfig config(String exports) {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        Stream.of(SettingsFile.values()).forEach(file -> texts.put(file, ""));
        texts.put(SettingsFile.EXPORTS, exports);
        return new SharedConfig(0, texts);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "* / rw,mapall=web | * / rw,mapall=11:12",
                "* / maproot=7,ro | * / maproot=7:8,ro",
                "* / maproot= | * / maproot=0:3",
                "* / mapall=web:5,maproot=9:domain users | * / mapall=11:5,maproot=9:20",
                "'\t*\t/a\trw, mapall=web \t,ro' | '\t*\t/a\trw, mapall=11:12,ro'",
                "'* / mapall=web\r\n' | '* / mapall=11:12\n'",
                "defaults mapall=web | defaults mapall=11:12"
            })
    void replacesEachAccountThatMfsmasterWouldLookUp(String exports, String expected) {
        assertThat(KNOWN.numericExports(config(exports))).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "* / rw,maproot=9:9\n\n* .\n",
                " # * / mapall=web",
                "* /a,mapall=web rw",
                "* / password=a mapall=web",
                "* . rw,maproot=absent"
            })
    void keepsLineForWhichMfsmasterLooksNothingUp(String exports) {
        assertThat(KNOWN.numericExports(config(exports))).isEqualTo(exports);
        assertThat(KNOWN.warnings(config(exports))).isEmpty();
    }

    @Test
    void omitsAndReportsOnlyTheLineWithAnAccountWithoutIds() {
        SharedConfig config = config("* / mapall=web\n* /a mapall=web:absent;password=secret\n");

        assertThat(KNOWN.numericExports(config))
                .isEqualTo("* / mapall=11:12\n# * /a mapall=web:absent;password=secret\n");
        assertThat(KNOWN.warnings(config))
                .containsExactly("mfsexports.cfg, line 2: could not resolve group absent;password");
    }

    @Test
    void describesIdsInTheFormatThatThePrecedingReleaseCompares() {
        SharedConfig config = config("* / maproot=7,mapall=web:absent\n* . maproot=0\n* / mapall=1:1\n");

        assertThat(KNOWN.describe(config)).isEqualTo("{group absent=unknown, user 0=0:3, user 7=7:8, user web=11}");
    }

    @Test
    void decodesItsOwnEncoding() {
        assertThat(ExportAccounts.decode(KNOWN.encode())).isEqualTo(KNOWN);
    }

    @Test
    void readsOptionWithManyBlanks() {
        String blanks = " ".repeat(200_000);

        assertThat(KNOWN.numericExports(config("* / mapall=web" + blanks))).isEqualTo("* / mapall=11:12");
        assertThat(KNOWN.warnings(config("* / mapall=web" + blanks + "x"))).hasSize(1);
    }
}
