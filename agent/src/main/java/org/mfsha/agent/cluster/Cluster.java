package org.mfsha.agent.cluster;

import java.util.concurrent.CountDownLatch;

/**
 * What the parts of an agent share. All of it is made before any of them, so nobody waits for somebody who is made later.
 *
 * @param members the nodes, and what is configured
 * @param network the way to the other nodes
 * @param peers what they said last
 * @param health the results of all nodes' readiness checks
 * @param events what this node's core has to hear
 * @param view what it believes
 * @param history every takeover that is known
 * @param failed counted down when something happened after which nothing here can be trusted: the process ends then
 */
public record Cluster(
        Members members,
        Network network,
        PeerBoard peers,
        HealthTable health,
        EventQueue events,
        ViewBoard view,
        History history,
        CountDownLatch failed) {
    /** This node's core, for whoever waits for what it does. */
    public CoreClient core() {
        return new CoreClient(events, view);
    }

    /** Whether an administrator wants nothing to happen now. */
    public boolean isPaused() {
        return view.get().pause().isPresent();
    }
}
