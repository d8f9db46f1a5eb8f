package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.config.Host.AssignedAddress;

final class PendingAdoptionTest {
    private static final AssignedAddress VIRTUAL = AssignedAddress.parse("10.77.0.100/24 dev eth0");
    private static final AssignedAddress OWN = AssignedAddress.parse("10.77.0.11/24 dev eth0");
    private static final List<AssignedAddress> BOTH = List.of(VIRTUAL, OWN);

    @Test
    void listsAddressesUntilItIsDeleted(@TempDir Path directory) throws IOException {
        var pending = new PendingAdoption(directory.resolve(PendingAdoption.NAME));
        pending.write(BOTH);
        assertThat(pending.addresses()).isEqualTo(BOTH);
        pending.delete();
        assertThat(pending.addresses()).isEmpty();
    }

    @Test
    void addsAddressOnlyAfterTheHostHasConfiguredTheInterface() {
        List<AssignedAddress> loopback = List.of(AssignedAddress.parse("127.0.0.1/8 dev lo"));

        assertThat(PendingAdoption.missing(BOTH, loopback, loopback)).isEmpty();
        assertThat(PendingAdoption.missing(BOTH, List.of(), List.of(OWN))).isEmpty();
        assertThat(PendingAdoption.missing(BOTH, List.of(OWN), List.of(OWN))).containsExactly(VIRTUAL);
        assertThat(PendingAdoption.missing(BOTH, BOTH, BOTH)).isEmpty();
    }
}
