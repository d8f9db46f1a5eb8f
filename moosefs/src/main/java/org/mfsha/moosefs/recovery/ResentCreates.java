package org.mfsha.moosefs.recovery;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/**
 * Replaces the EEXIST of a resent CREATE that the previous master executed. The changelog shows which session created a
 * name; a lookup verifies that the name still refers to that inode, and supplies the attributes for the reply. Not
 * thread-safe.
 */
final class ResentCreates {
    private final InheritedState inherited;
    private final Sessions sessions;
    private final Map<Request, Long> expectedInodes = new HashMap<>();
    private final Set<Long> resolved = new HashSet<>();

    ResentCreates(InheritedState inherited, Sessions sessions) {
        this.inherited = inherited;
        this.sessions = sessions;
    }

    /**
     * Handles the reply to a CREATE. If it is EEXIST, and the previous master created this name for the same session,
     * sends a LOOKUP of the name to the master. Returns whether it has sent the LOOKUP.
     */
    boolean startsVerifying(Request create, Packet reply) {
        if (Messages.status(reply) != Messages.EEXIST
                || !create.client.isSupportedVersion()
                || !sessions.isResending(create.session(), create.arrivedAt)) {
            return false;
        }
        OptionalLong inode =
                inherited.created(create.session(), Messages.inode(create.packet), Messages.createdName(create.packet));
        if (inode.isPresent()) {
            expectedInodes.put(create, inode.getAsLong());
            create.send(Messages.lookupOf(create.packet));
        }
        return inode.isPresent();
    }

    /**
     * Returns whether the LOOKUP that verifies this CREATE is in flight. If so, the next reply with the request's id
     * must be passed to {@link #finish}.
     */
    boolean isVerifying(Request request) {
        return expectedInodes.containsKey(request);
    }

    /**
     * Returns the client's reply to a resent CREATE. It is a success if the lookup has found the inode that the
     * previous master created, and no other request has received that inode yet. Otherwise it is EEXIST.
     */
    Packet finish(Request create, Packet lookupReply) {
        long inode = requireNonNull(expectedInodes.remove(create));
        Optional<Packet> created = Messages.createdFrom(lookupReply, inode);
        // The previous leader created the file once, so only one of the requests for it may succeed.
        if (created.isPresent() && resolved.add(inode)) {
            return created.get();
        }
        return Messages.error(Messages.CREATE, create.id, Messages.EEXIST);
    }

    void remove(Request request) {
        expectedInodes.remove(request);
    }

    int resolved() {
        return resolved.size();
    }
}
