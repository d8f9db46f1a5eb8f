package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.config.MasterConfigFile.IgnoredLine;

class MasterConfigFileTest {
    private static final String TEXT = """
            # comment = yes
            #DATA_PATH = /old
              DATA_PATH = /var/lib/mfs\s
            FILE_UMASK=027
            nonsense
            DATA_PATH = /data with space
            """;

    @Test
    void lastDefinitionTakesPrecedenceAsInMfsmaster() {
        MasterConfigFile config = MasterConfigFile.parse(TEXT);
        assertThat(config.value("DATA_PATH")).contains("/data with space");
        assertThat(config.value("FILE_UMASK")).contains("027");
        assertThat(config.value("comment")).isEmpty();
    }

    @Test
    void overridesReplaceEveryDefinitionAndKeepAllOtherLines() {
        assertThat(MasterConfigFile.parse(TEXT)
                        .with(Map.of("DATA_PATH", "/image", "REPLICATIONS_DELAY_INIT", "1000000000"))
                        .text())
                .isEqualTo("""
                        # comment = yes
                        #DATA_PATH = /old
                        # replaced by mfsha:   DATA_PATH = /var/lib/mfs\s
                        FILE_UMASK=027
                        nonsense
                        # replaced by mfsha: DATA_PATH = /data with space
                        DATA_PATH = /image
                        REPLICATIONS_DELAY_INIT = 1000000000
                        """);
    }

    @Test
    void rejectsValueWithLineBreak() {
        MasterConfigFile config = MasterConfigFile.parse("");
        assertThatThrownBy(() -> config.with(Map.of("DATA_PATH", "/a\nWORKING_USER = root")))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void treatsAHashAsACommentOnlyAfterATab() {
        MasterConfigFile file = MasterConfigFile.parse("A = 1\t# comment\nB = 2 # part of it\nC = 3\tgarbage\n");

        assertThat(file.values()).isEqualTo(Map.of("A", "1", "B", "2 # part of it"));
    }

    @Test
    void lowersALogLevelThatHidesWarnings() {
        assertThat(MasterConfigFile.parse("SYSLOG_MIN_LEVEL = err")
                        .withWarningsLogged()
                        .value("SYSLOG_MIN_LEVEL"))
                .contains("NOTICE");
    }

    @Test
    void replacesSelectedSettingsWithThoseOfAnotherFile() {
        var local = MasterConfigFile.parse("# A = comment\nA = 1\nB = 1\n");
        var other = MasterConfigFile.parse("A = 2\nB = 2\n");

        assertThat(local.without("A"::equals).plus(other, "A"::equals).text())
                .isEqualTo("# A = comment\nB = 1\nA = 2\n");
    }

    @Test
    void keepsALogLevelThatIncludesWarnings() {
        assertThat(MasterConfigFile.parse("SYSLOG_MIN_LEVEL = DEBUG")
                        .withWarningsLogged()
                        .value("SYSLOG_MIN_LEVEL"))
                .contains("DEBUG");
    }

    /**
     * The UTF-8 encoding of many letters contains the byte 0x85, which is a line terminator for regular expressions.
     */
    @Test
    void readsDefinitionWithUtf8Comment() {
        assertThat(MasterConfigFile.parse("BACK_LOGS = 7\t# \u00c4\u0085\n").value("BACK_LOGS"))
                .contains("7");
    }

    @Test
    void namesTheLinesWithoutEffect() {
        var file = MasterConfigFile.parse(
                "\357\273\277# note\r\n # a\n\nAUTH_CODE secret\nA = 1\rB = 2\n# c\rC = 3\nd = 4");

        assertThat(file.ignoredLines()).extracting(IgnoredLine::number).containsExactly(4, 5, 6, 7);
        assertThat(file.values()).isEqualTo(Map.of("A", "1", "d", "4"));
    }

    @Test
    void ignoresValueWithBytesAbove127OnlyOnX86() {
        String text = "DATA_PATH = /d  # donn\303\251es\nPORT = 1  # d\351faut\nCHUNKS_UNIQUE_MODE = 0  # default\n";
        MasterConfigFile onX86 = MasterConfigFile.parse(text, true);

        assertThat(onX86.values()).containsOnlyKeys("CHUNKS_UNIQUE_MODE");
        assertThat(onX86.uint32("CHUNKS_UNIQUE_MODE")).contains(0L);
        assertThat(onX86.ignoredLines()).extracting(IgnoredLine::number).containsExactly(1, 2);
        assertThat(MasterConfigFile.parse(text, false).value("PORT")).contains("1  # d\351faut");
    }

    @Test
    void readsValueWithManyBlanks() {
        String value = "1" + " ".repeat(200_000) + "x";

        assertThat(MasterConfigFile.parse("A = " + value).value("A")).contains(value);
    }
}
