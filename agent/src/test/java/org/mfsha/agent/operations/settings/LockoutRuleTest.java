package org.mfsha.agent.operations.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.ClientList.Client;
import org.mfsha.moosefs.wire.MooseVersion;

final class LockoutRuleTest {
    private static LockoutRule rule(String current, String proposed) {
        return new LockoutRule(
                ExportTable.parse(current.replace(';', '\n')), ExportTable.parse(proposed.replace(';', '\n')));
    }

    private static Client mount(String mountPoint, String directory, boolean readOnly) {
        return new Client(1, "10.0.0.5", new MooseVersion(3, 0, 117), mountPoint, directory, readOnly);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /  | rw | * / rw                              | 10.0.0.0/24 / rw       | ''
            /  | rw | * / rw                              | 10.0.1.0/24 / rw       | LOCKED_OUT
            /  | rw | * / rw                              | 0.0.0.0/0 / rw         | LOCKED_OUT
            /  | rw | * / rw                              | * / rw,minversion=4    | LOCKED_OUT
            /  | rw | * / rw                              | * /                    | LOSES_WRITE
            /  | rw | * / rw                              | * / rw;* / ro          | ''
            /  | rw | * / rw                              | * / rw;* / ro,admin    | LOSES_WRITE
            /  | rw | * / rw                              | * / rw,disable=write   | LOSES_WRITE
            /  | rw | * / rw,disable=write                | * / rw,disable=write   | ''
            /  | ro | * / ro                              | 10.0.0.5 / ro          | ''
            /a | rw | * / rw,alldirs                      | * / rw                 | LOCKED_OUT
            .  | rw | * . rw                              | * / rw,alldirs         | LOCKED_OUT
            /  | rw | * / rw                              | * / rw,password=a      | LOCKED_OUT
            /  | rw | * / rw,password=a                   | * / rw,password=b      | LOCKED_OUT
            /  | rw | * / rw,password=a                   | * / rw                 | ''
            /  | rw | * / ro;* / rw,password=a            | * / rw,password=a      | ''
            /  | ro | * / ro;* / rw,password=a            | * / rw,password=a      | LOCKED_OUT
            /  | rw | * / rw,password=a;* / rw,password=b | * / rw,password=b      | LOCKED_OUT?
            /  | rw | 10.9.9.9 / rw                       | * / ro                 | LOSES_WRITE
            """)
    void findsTheEffectOfNewExportsOnAMount(
            String directory, String mode, String current, String proposed, String expected) {
        List<LockoutRule.Loss> losses =
                rule(current, proposed).losses(List.of(mount("/mnt", directory, mode.equals("ro"))));

        assertThat(losses.stream()
                        .map(loss -> loss.effect() + (loss.certain() ? "" : "?"))
                        .collect(Collectors.joining()))
                .isEqualTo(expected);
    }

    @Test
    void reportIsBoundedAndHasNeitherControlCharactersNorPasswords() {
        var mounts = new ClientList(Collections.nCopies(10_000, mount("/\n\u001b" + "x".repeat(1_000), "/", false)));

        var check = LockoutCheck.run(rule("* / rw", "* / rw,password=sesame"), () -> mounts, true);

        assertThat(check.report().orElseThrow())
                .hasLineCount(102)
                .hasSizeLessThan(20_000)
                .contains("10.0.0.5:/??x", "would be locked out", "and 9900 more")
                .doesNotContain("sesame");
        assertThat(check.refusal().orElseThrow()).contains("10000 of 10000", "--allow-outage");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void unknownMountsCauseARefusalOnlyIfThereIsALeader(boolean hasLeader) {
        LockoutCheck.Mounts silent = () -> {
            throw new IOException("timed out");
        };

        var check = LockoutCheck.run(rule("* / rw", "* / ro"), silent, hasLeader);

        assertThat(check.report().orElseThrow()).contains("could not check", "timed out");
        assertThat(check.refusal().isPresent()).isEqualTo(hasLeader);
    }
}
