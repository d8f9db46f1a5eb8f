package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.Inet4Address;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetaloggerListenHostTest {
    @ParameterizedTest
    @CsvSource({
        "# nothing, *, true",
        "MATOML_LISTEN_HOST = *, *, true",
        "MATOML_LISTEN_HOST = 10.77.0.11, 10.77.0.11, true",
        "MATOML_LISTEN_HOST = 127.0.0.1, 10.77.0.11, false",
        "MATOML_LISTEN_HOST = 10.77.0.100, 10.77.0.11, false"
    })
    void keepsConfiguredListenHostOnlyIfStandbysCanReplicateFromIt(
            String text, String effective, boolean allowsReplication) {
        assertThat(MetaloggerListenHost.of(MasterConfigFile.parse(text), Inet4Address.ofLiteral("10.77.0.11")))
                .returns(effective, MetaloggerListenHost::effective)
                .returns(allowsReplication, MetaloggerListenHost::allowsReplication);
    }
}
