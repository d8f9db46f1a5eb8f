package org.mfsha.agent.cluster.codec;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.agent.config.Addresses;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;

/**
 * Serializes and deserializes the cluster membership. A membership that has never been changed is encoded as zero
 * bytes.
 */
public final class MemberSetCodec {
    /** The maximum encoded size: the space that remains in a datagram after the longest promise. */
    public static final int MAX_BYTES = 210;

    private static final int IPV4_BYTES = 4;

    /**
     * A flag in the member count. If it is set, each member has a counted list of length-prefixed addresses. Agents
     * that support only one IPv4 address per node reject this encoding.
     */
    private static final int EXTENDED_ADDRESSES = 0x80;

    /** The index of a kind is its code on the wire. */
    private static final List<NodeKind> KINDS = List.of(NodeKind.WITNESS, NodeKind.CANDIDATE, NodeKind.REMOTE);

    /** Precedes a {@link Member#firstIncarnation}, together with the index of its member. */
    private static final int FIRST_INCARNATION = 0xc0;

    private MemberSetCodec() {}

    /** Returns whether any member has an IPv6 address or several addresses, which requires the extended encoding. */
    private static boolean needsExtendedAddresses(MemberSet memberSet) {
        return memberSet.members().stream()
                .map(member -> Addresses.parse(member.address()))
                .anyMatch(addresses -> addresses.all().size() > 1 || addresses.hasIpv6());
    }

    /** Returns the encoded size of a membership in bytes. */
    public static int size(MemberSet memberSet) {
        var out = new DataOutputStream(OutputStream.nullOutputStream());
        try {
            write(out, memberSet);
        } catch (IOException e) {
            throw new IllegalStateException("could not compute the encoded size of the membership", e);
        }
        return out.size();
    }

    static void write(DataOutputStream out, MemberSet memberSet) throws IOException {
        if (memberSet.equals(MemberSet.CONFIGURED)) {
            return;
        }
        boolean extended = needsExtendedAddresses(memberSet);
        out.writeByte(memberSet.members().size() | (extended ? EXTENDED_ADDRESSES : 0));
        for (Member member : memberSet.members()) {
            out.writeUTF(member.id().name());
            out.writeByte(KINDS.indexOf(member.kind()));
            Addresses addresses = Addresses.parse(member.address());
            if (extended) {
                write(out, addresses);
            } else {
                out.write(addresses.primary().getAddress());
            }
        }
        // These fields end the message, so release 0.4.0 ignores them.
        for (int i = 0; i < memberSet.members().size(); i++) {
            long first = memberSet.members().get(i).firstIncarnation();
            if (first > 0) {
                out.writeByte(FIRST_INCARNATION | i);
                out.writeLong(first);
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

    static MemberSet read(DataInputStream in) throws IOException {
        int header = in.readUnsignedByte();
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < (header & ~EXTENDED_ADDRESSES); i++) {
            members.add(new Member(
                    new NodeId(in.readUTF()),
                    readKind(in),
                    readAddresses(in, (header & EXTENDED_ADDRESSES) != 0).toString()));
        }
        for (int index; (index = in.read() - FIRST_INCARNATION) >= 0 && index < members.size(); ) {
            Member member = members.get(index);
            members.set(index, new Member(member.id(), member.kind(), member.address(), in.readLong()));
        }
        return new MemberSet(members);
    }

    private static NodeKind readKind(DataInputStream in) throws IOException {
        int code = in.readUnsignedByte();
        if (code >= KINDS.size()) {
            throw new IOException("unknown node kind " + code);
        }
        return KINDS.get(code);
    }

    private static Addresses readAddresses(DataInputStream in, boolean extended) throws IOException {
        List<InetAddress> all = new ArrayList<>();
        for (int remaining = extended ? in.readUnsignedByte() : 1; remaining > 0; remaining--) {
            byte[] bytes = new byte[extended ? in.readUnsignedByte() : IPV4_BYTES];
            in.readFully(bytes);
            all.add(InetAddress.getByAddress(bytes));
        }
        return new Addresses(all);
    }
}
