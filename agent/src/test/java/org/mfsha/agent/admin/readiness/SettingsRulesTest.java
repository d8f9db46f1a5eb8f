package org.mfsha.agent.admin.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.ExportAccounts;
import org.mfsha.agent.status.Problem;
import org.mfsha.agent.status.ProblemId;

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
