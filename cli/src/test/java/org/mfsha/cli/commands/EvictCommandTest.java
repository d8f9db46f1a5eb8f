package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.node.status.Eviction;

final class EvictCommandTest {
    @Test
    void textForPeopleHasNoControlCharactersOfTheClient() {
        var mount = new Eviction.Mount(7, "10.77.0.31", "/mnt\033[2J", List.of("/a\nb"), true);

        assertThat(EvictCommand.describe("c1", mount)).isEqualTo("c1:/mnt?[2J (session 7): 1 locked file\n  /a?b\n");
    }

    @Test
    void partialListOfLocksIsNotShownAsComplete() {
        var mount = new Eviction.Mount(7, "10.77.0.31", "/mnt", List.of("/a"), false);

        assertThat(EvictCommand.describe("c1", mount)).startsWith("c1:/mnt (session 7): at least 1 locked file\n");
    }
}
