package org.mfsha.agent.peer;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.agent.config.Addresses;
import org.mfsha.core.NodeId;
import org.mfsha.core.Roster;
import org.mfsha.core.Roster.Member;

/** The nodes of a cluster as bytes. Nothing at all for a list that never changed. */
public final class RosterCodec {
    /** Most bytes: what the longest promise leaves in a datagram. */
    public static final int MAX_BYTES = 210;

    private static final int IPV4_BYTES = 4;

    /** In the count of nodes: addresses are counted, and have a length. Agents that know one IPv4 address only refuse such a list. */
    private static final int ANY_ADDRESSES = 0x80;

    private RosterCodec() {}

    /** Whether a node has anything but one IPv4 address, so that the list needs the longer encoding. */
    private static boolean needsAnyAddresses(Roster roster) {
        return roster.members().stream()
                .map(member -> Addresses.parse(member.address()))
                .anyMatch(own -> own.all().size() > 1 || own.hasIpv6());
    }

    /** How many bytes a list takes. */
    public static int size(Roster roster) {
        var out = new DataOutputStream(OutputStream.nullOutputStream());
        try {
            write(out, roster);
        } catch (IOException e) {
            throw new IllegalStateException("writing to nowhere failed", e);
        }
        return out.size();
    }

    static void write(DataOutputStream out, Roster roster) throws IOException {
        if (roster.equals(Roster.CONFIGURED)) {
            return;
        }
        boolean any = needsAnyAddresses(roster);
        out.writeByte(roster.members().size() | (any ? ANY_ADDRESSES : 0));
        for (Member member : roster.members()) {
            out.writeUTF(member.id().name());
            out.writeBoolean(member.candidate());
            Addresses addresses = Addresses.parse(member.address());
            if (any) {
                write(out, addresses);
            } else {
                out.write(addresses.primary().getAddress());
            }
        }
    }

    private static void write(DataOutputStream out, Addresses addresses) throws IOException {
        out.writeByte(addresses.all().size());
        for (InetAddress address : addresses.all()) {
            out.writeByte(address.getAddress().length);
            out.write(address.getAddress());
        }
    }

    static Roster read(DataInputStream in) throws IOException {
        int head = in.readUnsignedByte();
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < (head & ~ANY_ADDRESSES); i++) {
            members.add(new Member(
                    new NodeId(in.readUTF()),
                    in.readBoolean(),
                    readAddresses(in, (head & ANY_ADDRESSES) != 0).toString()));
        }
        return new Roster(members);
    }

    private static Addresses readAddresses(DataInputStream in, boolean any) throws IOException {
        List<InetAddress> all = new ArrayList<>();
        for (int left = any ? in.readUnsignedByte() : 1; left > 0; left--) {
            byte[] bytes = new byte[any ? in.readUnsignedByte() : IPV4_BYTES];
            in.readFully(bytes);
            all.add(InetAddress.getByAddress(bytes));
        }
        return new Addresses(all);
    }
}
