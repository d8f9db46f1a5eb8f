package org.mfsha.linux.gate;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The state shared between the callers of {@link ReadGate} and the gate's thread. Thread-safe. */
final class GateState {
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private OptionalLong watchedPid = OptionalLong.empty();
    private OptionalLong heldPosition = OptionalLong.empty();
    private Optional<IOException> failure = Optional.empty();
    private boolean released;
    private boolean stopped;

    void watch(long pid) {
        lock.lock();
        try {
            watchedPid = OptionalLong.of(pid);
        } finally {
            lock.unlock();
        }
    }

    OptionalLong watchedPid() {
        lock.lock();
        try {
            return watchedPid;
        } finally {
            lock.unlock();
        }
    }

    void release() {
        lock.lock();
        try {
            released = true;
        } finally {
            lock.unlock();
        }
    }

    boolean isReleased() {
        lock.lock();
        try {
            return released;
        } finally {
            lock.unlock();
        }
    }

    void setHeldPosition(OptionalLong position) {
        lock.lock();
        try {
            heldPosition = position;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    OptionalLong heldPosition() {
        lock.lock();
        try {
            return heldPosition;
        } finally {
            lock.unlock();
        }
    }

    /** Records that the gate's thread has stopped, with the cause if it failed. */
    void markStopped(Optional<IOException> cause) {
        lock.lock();
        try {
            heldPosition = OptionalLong.empty();
            failure = cause;
            stopped = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    boolean awaitHeldAt(Size size, Duration timeout) throws IOException, InterruptedException {
        long remaining = timeout.toNanos();
        lock.lock();
        try {
            while (!(heldPosition.isPresent() && heldPosition.getAsLong() >= size.bytes())) {
                if (failure.isPresent()) {
                    throw new IOException("the gate failed and no longer blocks reads", failure.get());
                }
                if (stopped || remaining <= 0) {
                    return false;
                }
                remaining = changed.awaitNanos(Math.min(remaining, TimeUnit.SECONDS.toNanos(1)))
                        + Math.max(0, remaining - TimeUnit.SECONDS.toNanos(1));
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Supplies the current size of the file. */
    interface Size {
        long bytes() throws IOException;
    }
}
