package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeKind;

class ReadSelfTest {
    @Test
    void findsThisNodeInAnOtherwiseInvalidFile(@TempDir Path directory) throws Exception {
        String nodes = "CANDIDATES = m1@10.0.0.1\nWITNESSES = w1@10.0.0.3\nLEASE_MILLIS = soon\n";
        Path file = Files.writeString(directory.resolve("mfsha.cfg"), nodes);
        assertThat(new ConfigReader().readSelf(file)).isEmpty();

        Files.writeString(file, nodes + "NODE_NAME = w1\n");

        assertThat(new ConfigReader().readSelf(file).map(Node::kind)).hasValue(NodeKind.WITNESS);
    }
}
