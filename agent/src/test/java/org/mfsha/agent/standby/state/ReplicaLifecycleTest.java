package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.cluster.PeerTable;

/** The transitions do not use the resources that they pass on, so these tests supply none. */
final class ReplicaLifecycleTest {
    private static final Map<String, Consumer<ReplicaLifecycle>> TRANSITIONS = Map.of(
            "onScanned", lifecycle -> lifecycle.onScanned(null),
            "startReceiving", lifecycle -> lifecycle.startReceiving(null),
            "onLoaded", lifecycle -> lifecycle.onLoaded(null),
            "startServing", lifecycle -> lifecycle.startServing(null),
            "unload", lifecycle -> lifecycle.unload(null),
            "replaceFiles", lifecycle -> lifecycle.replaceFiles(null),
            "discard", ReplicaLifecycle::discard);

    @ParameterizedTest
    @CsvSource({
        "onScanned discard,     onScanned startReceiving onLoaded",
        "onScanned,             startReceiving onLoaded replaceFiles discard",
        "startReceiving,        onLoaded unload discard",
        "onLoaded,              onLoaded startServing unload discard",
        "onLoaded startServing, unload"
    })
    void permitsOnlyTheListedTransitions(String path, String legal) throws IOException {
        new ReplicaThread(() -> {})
                .close(() -> TRANSITIONS.forEach((name, transition) -> {
                    var lifecycle = new ReplicaLifecycle(new PeerTable(), null, null);
                    List.of(path.split(" "))
                            .forEach(step -> TRANSITIONS.get(step).accept(lifecycle));
                    ReplicaState before = lifecycle.state();
                    if (List.of(legal.split(" ")).contains(name)) {
                        transition.accept(lifecycle);
                        assertThat(lifecycle.state()).isNotSameAs(before);
                    } else {
                        assertThatThrownBy(() -> transition.accept(lifecycle))
                                .as(name)
                                .hasMessageContaining("cannot change");
                        assertThat(lifecycle.state()).isSameAs(before);
                    }
                }));
    }

    @Test
    void refusesATransitionOnAnotherThread() {
        assertThatThrownBy(() -> new ReplicaLifecycle(new PeerTable(), null, null).onScanned(null))
                .hasMessageContaining("only the thread replica-controller");
    }
}
