package org.mfsha.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class LabCommandTest {
    @Test
    void helpNamesEveryValueAndDescribesEachOptionDifferently() {
        assertThat(new CommandLine(new LabCommand()).getSubcommands().values())
                .isNotEmpty()
                .allSatisfy(command -> {
                    assertThat(command.getUsageMessage()).doesNotContain("<arg");
                    assertThat(command.getCommandSpec().options())
                            .extracting(option -> String.join(" ", option.description()))
                            .doesNotHaveDuplicates();
                });
    }
}
