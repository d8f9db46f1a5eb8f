/**
 * Keeps the operator's metaloggers connected, and reports them.
 *
 * <p>Since MooseFS 4.57.7, a metalogger checks its timeout only when a packet has arrived (main.c, mainloop). If its
 * connection ends without a FIN or a reset, it waits forever. Every candidate therefore stores the metaloggers'
 * connections on its disk, and the leader tickles them until their hosts have connected again.
 *
 * <p>{@link org.mfsha.agent.leader.metaloggers.MetaloggerTable} decides which hosts are remembered, and
 * {@link org.mfsha.agent.leader.metaloggers.MetaloggerWatch} derives their positions and states on the leader. Both
 * are free of I/O. {@link org.mfsha.agent.leader.metaloggers.MetaloggerMonitor} runs them.
 */
package org.mfsha.agent.leader.metaloggers;
