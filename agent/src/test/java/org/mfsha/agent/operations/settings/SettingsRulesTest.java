package org.mfsha.agent.operations.settings;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.node.installation.ExportAccounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class SettingsRulesTest {
    @Test
    void distinguishesUnresolvedAccountFromOneWithOtherIds() {
        var used = ExportAccounts.decode(List.of("account USER 1:1 web"));
        var changed = ExportAccounts.decode(List.of("account USER 2:2 web"));

        assertThat(SettingsRules.configProblems(List.of(), used, used)).isEmpty();
        assertThat(SettingsRules.configProblems(List.of(), used, ExportAccounts.NONE))
                .map(Problem::id)
                .containsExactly(ProblemId.ACCOUNT_UNRESOLVED);
        assertThat(SettingsRules.configProblems(List.of(), used, changed))
                .map(Problem::id)
                .containsExactly(ProblemId.CONFIG_NOT_APPLIED);
    }
}
