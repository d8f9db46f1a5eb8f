package org.mfsha.cli.doctor;

/**
 * The state of the local agent, which determines the host checks that apply.
 *
 * @param isRunning whether the agent responds; if so, the agent itself handles the ports and any unmanaged mfsmaster
 * @param isLeader whether this node is the leader
 * @param beforeFirstLeader whether no epoch is known yet, so that existing metadata can still be brought into the
 *     cluster
 * @param knowsOfMaster whether the agent reports a leader, or an unmanaged mfsmaster that is ready to be adopted
 */
public record AgentState(boolean isRunning, boolean isLeader, boolean beforeFirstLeader, boolean knowsOfMaster) {
    /** The state of a node on which no agent has run yet. */
    public static final AgentState NEVER_STARTED = new AgentState(false, false, true, false);
}
