/**
 * Detects split brain (two masters serving at the same time) in a lab, without relying on mfsha.
 *
 * <p>{@link org.mfsha.lab.watch.SplitBrainMonitor} combines two methods. {@link org.mfsha.lab.watch.CaptureParser}
 * analyzes the traffic on the bridge to find the MAC addresses that reply from the virtual IP.
 * {@link org.mfsha.lab.watch.ServingHosts} inspects the hosts themselves, including isolated ones.
 */
package org.mfsha.lab.watch;
