package org.mfsha.agent.vip;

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
        /**
         * Access to the metalogger port is not restricted yet. An external failover manager may still assign the
         * virtual IP to the mfsmaster that mfsha is going to replace.
         */
        PASSIVE,
        READY_TO_SERVE
    }

    static RuleSelection passive() {
        return new RuleSelection(Stage.PASSIVE, false, false);
    }

    /**
     * Returns the selection for a node that may serve.
     *
     * @param listensEverywhere whether mfsmaster listens on all addresses, so that the firewall must refuse clients at
     *     the other ones. This is true if there are several virtual IPs and a takeover has begun. It must be false on a
     *     standby, because the leader tests the client port at the standby's own address
     */
    static RuleSelection readyToServe(boolean listensEverywhere) {
        return new RuleSelection(Stage.READY_TO_SERVE, false, listensEverywhere);
    }

    RuleSelection withBlocked(boolean value) {
        return new RuleSelection(stage, value, refusesOtherAddresses);
    }

    RuleSelection withOtherAddressesRefused(boolean value) {
        return new RuleSelection(stage, blocked, value);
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
