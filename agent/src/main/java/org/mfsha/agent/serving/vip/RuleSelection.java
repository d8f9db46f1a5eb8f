package org.mfsha.agent.serving.vip;

import java.util.EnumSet;
import java.util.Set;
import org.mfsha.linux.net.Firewall.Rule;

/**
 * Decides which optional firewall rules apply to a candidate. Immutable.
 *
 * @param blocked whether clients and chunkservers are blocked
 * @param refusesOtherAddresses whether mfsmaster listens on all addresses, but may be used only at the virtual IPs
 */
record RuleSelection(Stage stage, boolean blocked, boolean refusesOtherAddresses) {
    static final RuleSelection INITIAL = new RuleSelection(Stage.STARTED, false, false);

    enum Stage {
        STARTED,
        /** An external failover manager may still assign the address to the setup that mfsha replaces. */
        PASSIVE,
        READY_TO_SERVE
    }

    static RuleSelection passive() {
        return new RuleSelection(Stage.PASSIVE, false, false);
    }

    /**
     * @param listensEverywhere whether there are several virtual IPs and a takeover has begun. Before that, the leader
     *     tests a standby's client port at the standby's own address
     */
    static RuleSelection readyToServe(boolean listensEverywhere) {
        return new RuleSelection(Stage.READY_TO_SERVE, false, listensEverywhere);
    }

    RuleSelection withBlocked(boolean value) {
        return new RuleSelection(stage, value, refusesOtherAddresses);
    }

    RuleSelection refusingOtherAddresses() {
        return new RuleSelection(stage, blocked, true);
    }

    Set<Rule> rules() {
        Set<Rule> rules = switch (stage) {
            case STARTED -> EnumSet.noneOf(Rule.class);
            case PASSIVE -> EnumSet.of(Rule.SUPPRESS_CLOSE);
            case READY_TO_SERVE -> EnumSet.of(Rule.SUPPRESS_CLOSE, Rule.RESTRICT_METALOGGERS);
        };
        if (blocked) {
            rules.add(Rule.BLOCK_INCOMING);
        }
        if (refusesOtherAddresses) {
            rules.add(Rule.REFUSE_OTHER_ADDRESSES);
        }
        return rules;
    }
}
