/**
 * Manages the virtual IP as clients see it: announces it after a takeover, makes clients reconnect, detects other hosts
 * that claim it, and blocks traffic with nftables during transitions. The guard adds the address to the network
 * interface and removes it (see the {@code master} package).
 */
package org.mfsha.agent.serving.vip;
