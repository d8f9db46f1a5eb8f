package org.mfsha.agent.leader.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import org.mfsha.linux.net.AckKey;
import org.mfsha.linux.net.ReplyControl;

/** Models the interposer ({@code native/interposer/shared.h}). It releases replies as early as the real one may. */
final class FakeReplyControl implements ReplyControl {
    final long[] acked = new long[MAX_STANDBYS];
    long end;
    long released;
    Observation observation = new Observation(0, Optional.empty(), 0, 0);

    /** Runs just before and just after the agent takes the lock, because mfsmaster does not wait for the agent. */
    Runnable concurrently = () -> {};

    private final BitSet subscribed = new BitSet();
    private BitSet awaited = new BitSet();
    private long limit;
    private boolean locked;

    void writeUpTo(long version) {
        end = version;
        evaluate();
    }

    void receiveAck(int standby, long version) {
        if (subscribed.get(standby)) {
            acked[standby] = Math.max(acked[standby], version);
        }
        evaluate();
    }

    private void evaluate() {
        if (!locked) {
            long version =
                    awaited.stream().mapToLong(standby -> acked[standby]).min().orElse(limit);
            released = Math.max(released, Math.min(version, end));
        }
    }

    @Override
    public Progress lock() {
        assertThat(locked).as("locked").isFalse();
        concurrently.run();
        locked = true;
        var progress = new Progress(end, Arrays.stream(acked).boxed().toList());
        concurrently.run();
        return progress;
    }

    @Override
    public void voidAcks(int standby) {
        assertThat(locked).as("locked").isTrue();
        acked[standby] = 0;
        subscribed.clear(standby);
    }

    @Override
    public void unlock(BitSet newAwaited, long versionLimit) {
        assertThat(locked).as("locked").isTrue();
        awaited = (BitSet) newAwaited.clone();
        limit = versionLimit;
        locked = false;
        evaluate();
    }

    @Override
    public void subscribe(int standby, InetSocketAddress local, InetSocketAddress remote, AckKey key) {
        subscribed.set(standby);
    }

    @Override
    public Observation observe() {
        return observation;
    }
}
