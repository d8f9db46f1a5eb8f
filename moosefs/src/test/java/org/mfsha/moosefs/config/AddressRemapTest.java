package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AddressRemapTest {
    @ParameterizedTest
    @CsvSource({
        "24, 192.168.1.7, 10.0.0.7",
        "24 # one subnet, 192.168.1.7, 10.0.0.7",
        "28, 192.168.1.7, 10.0.0.7",
        "28, 192.168.1.17, 192.168.1.17",
        "16, 192.168.5.7, 192.168.5.7", // The source has bits outside the mask.
        "24, 192.168.2.7, 192.168.2.7",
        "33, 192.168.1.7, 192.168.1.7",
        "x, 192.168.1.7, 192.168.1.7"
    })
    void translatesOnlyTheSourceNetworkOfValidSettings(String bits, String original, String listed) {
        AddressRemap remap = AddressRemap.of(MasterConfigFile.parse("REMAP_BITS = " + bits
                + "\nREMAP_SOURCE_IP_CLASS = 192.168.1.0\nREMAP_DESTINATION_IP_CLASS = 10.0.0.0\n"));

        assertThat(remap.listed(original)).isEqualTo(listed);
        assertThat(remap.original(listed)).isEqualTo(original);
    }
}
