package org.mfsha.moosefs.recovery.clients;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/** Lists the connections that the policy keeps, and knows which sessions are read-only. */
public final class Clients {
    private final InheritedState inherited;
    private final Set<Client> clients = new LinkedHashSet<>();
    private final Map<Long, Integer> connectionsBySession = new HashMap<>();

    /**
     * Whether each session is read-only, according to the master's reply to its registration. Contains only the
     * sessions for which that reply differs from what {@link #isReadOnly} had assumed.
     */
    private final Map<Long, Boolean> readOnlyBySession = new HashMap<>();

    private long addedTotal;

    /** Creates an empty list. */
    public Clients(InheritedState inherited) {
        this.inherited = inherited;
    }

    /** Returns the state of a new connection, without adding it. */
    public Client create(Client.Endpoint endpoint, ClientSession accepted) {
        boolean readOnly = accepted.isReconnection() ? isReadOnly(accepted.id()) : accepted.hasReadOnlyFlag();
        return new Client(endpoint, accepted, readOnly);
    }

    /** Adds a connection. */
    public void add(Client client) {
        long session = client.session();
        clients.add(client);
        addedTotal++;
        connectionsBySession.merge(session, 1, Integer::sum);
        if (client.isReadOnly() != isReadOnly(session) && readOnlyBySession.size() < Sessions.MAX_SESSIONS) {
            readOnlyBySession.put(session, client.isReadOnly());
        }
    }

    /** Removes a connection that was added. */
    public void remove(Client client) {
        clients.remove(client);
        connectionsBySession.computeIfPresent(client.session(), (_, count) -> count > 1 ? count - 1 : null);
    }

    /** Returns a view of the connections, oldest first. */
    public Collection<Client> all() {
        return Collections.unmodifiableSet(clients);
    }

    /** Returns the number of a session's connections. */
    public int countOf(long session) {
        return connectionsBySession.getOrDefault(session, 0);
    }

    /** Returns the number of connections that have ever been added. */
    public long addedTotal() {
        return addedTotal;
    }

    /**
     * Returns whether the session is treated as read-only. A session that the new master has created is writable only
     * if the proxy has seen that in the master's reply. A client could otherwise hide that it is read-only, for example
     * by disconnecting before the reply arrives.
     */
    public boolean isReadOnly(long session) {
        return readOnlyBySession.getOrDefault(
                session, inherited.readOnlySessions().contains(session) || inherited.isNewSession(session));
    }
}
