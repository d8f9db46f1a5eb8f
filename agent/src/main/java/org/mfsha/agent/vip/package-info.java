/**
 * Manages the virtual IP as clients see it: announces it after a takeover, makes clients reconnect, detects other hosts
 * that claim it, and blocks traffic with nftables during transitions. The guard adds the address to the network
 * interface and removes it (see the {@code master} package).
 *
 * <p>{@link org.mfsha.agent.vip.VirtualIp} lists the parts. Each part that uses the kernel is an interface, so
 * that tests can replace it, and a class named {@code Host...} implements it.
 *
 * <p><b>The firewall hides the exit of mfsmaster from clients</b> ({@code SUPPRESS_CLOSE}). They would otherwise
 * reconnect before there is a new master, be refused, and sleep for two seconds ({@code mastercomm.c}).
 */
package org.mfsha.agent.vip;
