package org.mfsha.lab.experiment;

/** A violation of an invariant, with a description of the specific case. */
record Violation(Rule rule, String detail) {
    /** An invariant that experiments check. */
    enum Rule {
        NO_ACKNOWLEDGED_LOSS("acknowledged and not there"),
        TAKEOVERS_ARE_COMPLETE("takeover that admits a possible loss"),
        NO_ERRORS("error shown to an application"),
        NO_FALSE_ERRORS("error for a resent request that had succeeded"),
        OPERATIONS_COMPLETE("operation that has not ended"),
        LOCKS_ARE_EXCLUSIVE("lock granted to two clients"),
        SERVICES_RUN_AGAIN("lock of a dead service"),
        NO_STALE_READS("lasting stale read under a lock"),
        RESULTS_MATCH_MODEL("result that differs from the model"),
        IDS_ARE_UNIQUE("inode number issued twice"),
        COPIES_MATCH_DISKS("chunk copy that is missing on the disks"),
        CHUNKS_ARE_INTACT("damaged chunk"),
        REFUSALS_ARE_RARE("too many requests refused as resent"),
        NO_INCIDENTS("mfsmaster or the recovery proxy failed"),
        METALOGGER_FOLLOWS("stalled metalogger"),
        SINGLE_MASTER("two masters"),
        MONITOR_SEES_LEADER("the split-brain monitor did not see the leader"),
        OUTAGE_IS_BOUNDED("outage too long"),
        STEADY_STATE_RETURNS("no steady state after the fault");

        private final String description;

        Rule(String description) {
            this.description = description;
        }
    }

    @Override
    public String toString() {
        return rule.description + ": " + detail;
    }
}
