package org.mfsha.moosefs.wire;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The clients that are connected to the master (sessions.c, sessions_datafill, mode 0; 3.0.117 and 4.59.2). */
public record ClientList(List<Client> clients) {
    private static final int READ_ONLY = 1;

    /** Copies the list. */
    public ClientList {
        clients = List.copyOf(clients);
    }

    /**
     * A connected client. Each mount on a host is a separate client.
     *
     * @param session the id of its session
     * @param address the client's dotted IPv4 address
     * @param version the version of its mfsmount
     * @param mountPoint as in {@link SessionList.Session}
     * @param directory the current path of the mounted directory, or a dot for the trash; not sanitized
     * @param readOnly whether its export is read-only
     */
    public record Client(
            long session,
            String address,
            MooseVersion version,
            String mountPoint,
            String directory,
            boolean readOnly) {}

    static ClientList parse(Packet packet, String peer) throws ProtocolException {
        PayloadReader in = new PayloadReader("client list from " + peer, packet);
        int counters = in.u16();
        List<Client> clients = new ArrayList<>();
        while (in.remaining() > 0) {
            clients.add(new Client(
                    in.u32(),
                    Ipv4.dotted(in.i32()),
                    MooseVersion.ofWire(in.i32()),
                    SessionList.printable(in.bytes(in.length())),
                    new String(in.bytes(in.length()), StandardCharsets.UTF_8),
                    (in.u8() & READ_ONLY) != 0));
            in.skip(4 * 4 + counters * 8); // mapped ids, operation counts of the current and the previous hour
        }
        clients.removeIf(client -> RootSession.belongsToAgent(client.mountPoint()));
        return new ClientList(clients);
    }
}
