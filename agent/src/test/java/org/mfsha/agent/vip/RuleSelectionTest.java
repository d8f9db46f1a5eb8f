package org.mfsha.agent.vip;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.linux.net.Firewall.Rule;

final class RuleSelectionTest {
    @Test
    void nodeThatMayNotServeYetRefusesNoConnection() {
        assertThat(RuleSelection.INITIAL.rules()).isEmpty();
        assertThat(RuleSelection.passive().rules()).containsExactly(Rule.SUPPRESS_CLOSE);
    }

    @Test
    void standbyRestrictsMetaloggersButAcceptsTheLeadersProbe() {
        assertThat(RuleSelection.readyToServe(false).rules())
                .containsExactlyInAnyOrder(Rule.SUPPRESS_CLOSE, Rule.RESTRICT_METALOGGERS);
    }

    @Test
    void blockingAndUnblockingKeepTheOtherRules() {
        RuleSelection serving = RuleSelection.readyToServe(false).withOtherAddressesRefused(true);

        assertThat(serving.withBlocked(true).rules()).containsExactlyInAnyOrder(Rule.values());
        assertThat(serving.withBlocked(true).withBlocked(false)).isEqualTo(RuleSelection.readyToServe(true));
    }
}
