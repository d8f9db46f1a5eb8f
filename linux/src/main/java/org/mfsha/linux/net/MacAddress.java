package org.mfsha.linux.net;

import java.util.HexFormat;

/** An Ethernet MAC address, written as six pairs of lower-case hexadecimal digits: "02:00:00:00:00:01". */
public record MacAddress(String text) {
    private static final HexFormat FORMAT = HexFormat.ofDelimiter(":");

    public MacAddress {
        if (FORMAT.parseHex(text).length != 6) {
            throw new IllegalArgumentException("invalid MAC address: " + text);
        }
    }

    /** Creates an address from its six bytes. */
    public static MacAddress of(byte[] bytes) {
        return new MacAddress(FORMAT.formatHex(bytes));
    }

    /** Returns the six bytes of the address. */
    public byte[] bytes() {
        return FORMAT.parseHex(text);
    }

    @Override
    public String toString() {
        return text;
    }
}
