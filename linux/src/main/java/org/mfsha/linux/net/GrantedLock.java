package org.mfsha.linux.net;

/** The lock on a chunk, with the session to which the running mfsmaster has granted it. */
public record GrantedLock(long chunk, long session) {}
