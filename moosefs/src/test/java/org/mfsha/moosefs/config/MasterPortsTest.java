package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MasterPortsTest {
    private static final MasterConfigFile EMPTY_CONFIG = MasterConfigFile.parse("");

    @Test
    void usesDefaultForEachUnsetPort() {
        assertThat(MasterPorts.of(EMPTY_CONFIG)).isEqualTo(MasterPorts.DEFAULT);
        assertThat(MasterPorts.of(MasterConfigFile.parse("MATOCS_LISTEN_PORT = 1")))
                .isEqualTo(new MasterPorts(9419, 1, 9421));
    }

    @Test
    void portsRoundTripThroughConfigFile() {
        var ports = new MasterPorts(1, 2, 65_535);
        assertThat(MasterPorts.of(EMPTY_CONFIG.with(ports.settings()))).isEqualTo(ports);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "65536", "http", "", "9420"})
    void rejectsInvalidOrDuplicatePortAndReportsItsValue(String value) {
        MasterConfigFile file = EMPTY_CONFIG.with(Map.of("MATOCL_LISTEN_PORT", value));
        assertThatThrownBy(() -> MasterPorts.of(file))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("MATOCL_LISTEN_PORT = " + value);
    }

    @ParameterizedTest
    @CsvSource({
        "MATOCU_LISTEN_HOST = *;MATOCU_LISTEN_PORT = 9521,                           9521, false",
        "MATOCU_LISTEN_HOST = *,                                                     9421, false",
        "MATOCU_LISTEN_PORT = 9521,                                                  9421, true",
        "MATOCU_LISTEN_PORT = 9421,                                                  9421, false",
        "MATOCU_LISTEN_HOST = *;MATOCU_LISTEN_PORT = 9521;MATOCL_LISTEN_HOST = *,    9421, false",
        "MATOCU_LISTEN_HOST = *;MATOCU_LISTEN_PORT = 9521;MATOCL_LISTEN_PORT = 9621, 9621, false"
    })
    void readsOldKeysOfClientPortAsMfsmasterDoes(String lines, int port, boolean changesAtReload) {
        MasterConfigFile file = MasterConfigFile.parse(lines.replace(';', '\n'));

        assertThat(MasterPorts.of(file).clients()).isEqualTo(port);
        assertThat(MasterPorts.changesAtReload(file)).isEqualTo(changesAtReload);
    }
}
