package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class TaskTableTest {
    private final List<String> steps = new ArrayList<>();
    private final TaskTable table = new TaskTable(new CountDownLatch(1));

    private void add(String name) {
        table.service(name, () -> steps.add("start " + name), () -> steps.add("stop " + name));
    }

    private static void fail() throws IOException {
        throw new IOException("the disk is full");
    }

    @Test
    void startsFromTopAndStopsFromBottom() throws Exception {
        add("replica");
        table.atStop("leadership", () -> steps.add("hand over"));
        table.atStart("election", () -> steps.add("join"));
        add("http");

        table.start();
        table.close();

        assertThat(steps)
                .containsExactly("start replica", "join", "start http", "stop http", "hand over", "stop replica");
    }

    @Test
    void startsNoRowAfterFailedOne() {
        add("replica");
        table.atStart("scan", TaskTableTest::fail);
        add("core");

        assertThatThrownBy(table::start).hasMessage("the disk is full");
        assertThat(steps).containsExactly("start replica");
    }

    @Test
    void stopsRemainingRowsAfterFailedOne() {
        add("replica");
        table.atStop("control-socket", TaskTableTest::fail);

        table.close();

        assertThat(steps).containsExactly("stop replica");
    }
}
