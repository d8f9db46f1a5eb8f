package org.mfsha.moosefs.config;

import java.net.Inet4Address;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The translation that mfsmaster applies to the address of each chunkserver, so that clients use another network for
 * their data (REMAP_BITS; matocsserv.c, matocsserv_remap_ip; 4.59.2). Addresses are dotted IPv4 addresses.
 *
 * @param mask the bits of an address that are replaced; 0 if there is no translation
 * @param source the network from which chunkservers connect
 * @param destination the network in which mfsmaster lists them
 */
public record AddressRemap(int mask, int source, int destination) {
    /** Leaves all addresses unchanged. */
    public static final AddressRemap NONE = new AddressRemap(0, 0, 0);

    /** Four decimal numbers. Any text can follow after a space (matocsserv_parse_ip). */
    private static final Pattern NETWORK = Pattern.compile("(?s)([0-9]++(?:\\.[0-9]++){3})(?: .*)?");

    /** Reads the settings. Like mfsmaster, it ignores them if one is missing or invalid. */
    public static AddressRemap of(MasterConfigFile file) {
        int bits = file.uint8("REMAP_BITS").orElse(0);
        if (bits < 1 || bits > Integer.SIZE) {
            return NONE;
        }
        int mask = -1 << (Integer.SIZE - bits);
        try {
            int source = network(file, "REMAP_SOURCE_IP_CLASS");
            int destination = network(file, "REMAP_DESTINATION_IP_CLASS");
            return ((source | destination) & ~mask) == 0 ? new AddressRemap(mask, source, destination) : NONE;
        } catch (IllegalArgumentException _) {
            return NONE;
        }
    }

    private static int network(MasterConfigFile file, String key) {
        Matcher address = NETWORK.matcher(file.value(key).orElse(""));
        return parse(address.matches() ? address.group(1) : "");
    }

    /** Returns the address with which mfsmaster lists a chunkserver that connects from the given one. */
    public String listed(String address) {
        return move(parse(address), source, destination);
    }

    /** Returns the address from which a chunkserver connects that mfsmaster lists with the given one. */
    public String original(String address) {
        return move(parse(address), destination, source);
    }

    private String move(int address, int from, int to) {
        int moved = (address & mask) == from ? (address & ~mask) | to : address;
        // A literal without dots is the address as one number.
        return Inet4Address.ofLiteral(Integer.toUnsignedString(moved)).getHostAddress();
    }

    private static int parse(String address) {
        return ByteBuffer.wrap(Inet4Address.ofLiteral(address).getAddress()).getInt();
    }
}
