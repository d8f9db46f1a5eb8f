package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.Node;

final class FileNamesTest {
    private static String named(String text) throws IOException {
        var node = new Node("m1", Addresses.parse("10.0.0.1"), NodeKind.CANDIDATE);
        return FileNames.addTo(text, List.of(node), inode -> "/file" + inode);
    }

    @Test
    void warningGetsThePathAndTheNameOfANode() throws IOException {
        assertThat(named("inode 5 (10.0.0.1), inode 6 (10.0.0.9)"))
                .isEqualTo("/file5 (inode 5, open on m1), /file6 (inode 6, open on 10.0.0.9)");
    }

    @Test
    void mountPointWithImpossibleNumbersStaysAsItIs() throws IOException {
        String text = "/mnt/inode 5 (1.2.3.4.5), /mnt/inode 6 (999.0.0.1), /mnt/inode 9999999999 (10.0.0.1)";

        assertThat(named(text)).isEqualTo(text);
    }
}
