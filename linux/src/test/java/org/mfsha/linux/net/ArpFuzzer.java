package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

/** Fuzzes the ARP frames that any host in the network can send. */
public final class ArpFuzzer {
    private ArpFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        ArpPacket.parse(input)
                .ifPresent(packet -> assertThat(ArpPacket.parse(packet.frame(ArpPacket.BROADCAST)))
                        .contains(packet));
    }
}
