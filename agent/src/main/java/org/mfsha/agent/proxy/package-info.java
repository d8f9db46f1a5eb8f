/**
 * The recovery proxy, through which clients reach a newly promoted mfsmaster until it has recovered.
 *
 * <p>{@link org.mfsha.agent.proxy.Recovery} owns one recovery and runs two threads: {@code RegistrationMonitor} polls the master's
 * progress, and {@code ProxyLoop} relays all connections. The decisions are in {@link org.mfsha.moosefs.recovery}, the kernel
 * interface is {@link org.mfsha.linux.net.TransparentProxy}, and {@code docs/recovery.md} describes the design.
 */
package org.mfsha.agent.proxy;
