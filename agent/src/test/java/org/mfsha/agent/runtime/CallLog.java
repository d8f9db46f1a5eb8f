package org.mfsha.agent.runtime;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.mfsha.node.testing.Await;

/**
 * Records the calls to the fake guard, gate and virtual IP in one sequence, and lets a test make a call fail or block.
 * Thread-safe.
 */
final class CallLog {
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final Map<String, Effect> effects = new ConcurrentHashMap<>();

    /** Test code that runs inside a call. */
    interface Effect {
        void run() throws IOException;
    }

    void add(String call) {
        calls.add(call);
    }

    /** Records a call and runs its effect, if one is set. */
    void run(String call) throws IOException {
        add(call);
        Effect effect = effects.remove(call);
        if (effect != null) {
            effect.run();
        }
    }

    /** Sets the effect of the next call with this name. */
    void onNext(String call, Effect effect) {
        effects.put(call, effect);
    }

    /** Makes the next call with this name throw an {@link IOException}. */
    void failNext(String call) {
        onNext(call, () -> {
            throw new IOException("could not " + call);
        });
    }

    /** Blocks the next call with this name until the result is run, or for one minute at most. */
    Runnable blockNext(String call) {
        var released = new CompletableFuture<Boolean>();
        onNext(call, () -> {
            var _ = released.completeOnTimeout(false, 1, TimeUnit.MINUTES).join();
        });
        return () -> released.complete(true);
    }

    void await(String call) {
        Await.until(call, () -> calls.contains(call));
    }

    List<String> all() {
        return List.copyOf(calls);
    }

    /** Returns the commands that the guards have received. */
    List<String> guardCommands() {
        return calls.stream()
                .filter(call -> call.startsWith(FakeGuard.PREFIX))
                .map(call -> call.substring(FakeGuard.PREFIX.length()))
                .toList();
    }

    void clear() {
        calls.clear();
    }
}
