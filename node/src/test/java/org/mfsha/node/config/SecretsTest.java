package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the lines that {@code mfsha apply} shows when the operator removes them. */
final class SecretsTest {
    private static SharedConfig with(SettingsFile changed, String text) {
        return new SharedConfig(
                0,
                Stream.of(SettingsFile.values())
                        .collect(Collectors.toMap(file -> file, file -> file == changed ? text : "")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            MASTER  | hunter2==                         | (not shown)
            MASTER  | AUTHCODE = hunter2                | (not shown)
            MASTER  | AUTH_KODE = hunter2               | AUTH_KODE = (not shown)
            MASTER  | BACK_LOGS = 50                    | BACK_LOGS = 50
            EXPORTS | hunter2                           | (not shown)
            EXPORTS | * rw,password=hunter2             | (not shown)
            EXPORTS | * / rw,password=hunter,2,admin    | * / rw,password=(not shown),(not shown),admin
            EXPORTS | * / rw,key=hunter2                | * / rw,(not shown)
            EXPORTS | DEFAULTS ro,md5pass=00ff          | DEFAULTS ro,md5pass=(not shown)
            EXPORTS | 10.1.0.0/16 /projects ro,mapall=9 | 10.1.0.0/16 /projects ro,mapall=9
            EXPORTS | 10.1.0.1-10.1.0.5 .               | 10.1.0.1-10.1.0.5 .
            """)
    void showsOnlyWhatCannotBeAPassword(SettingsFile file, String line, String shown) {
        assertThat(with(file, "").changesSince(with(file, line))).containsExactly(file.defaultName() + ": - " + shown);
    }
}
