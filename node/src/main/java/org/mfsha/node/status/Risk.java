package org.mfsha.node.status;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A protection or a service that the cluster lacks after a {@link Disruption}.
 *
 * @param caused whether the disruption is the cause; false if the cluster already lacks it
 * @param message a clause for the operator
 */
public record Risk(Kind kind, boolean caused, String message) {
    /** The things that a command can put at risk. */
    public enum Kind {
        /** The only mfsmaster that serves, or could serve, stops. */
        MASTER(true),
        /** Too few nodes can vote. */
        QUORUM(true),
        /** No standby stores the changes, and {@code SYNCHRONOUS} is {@code strict}. */
        STRICT_COPY(true),
        /** Chunks may depend on the host that stops, until MooseFS has replicated them or they have been located. */
        CHUNK_COPIES(true),
        /** Chunks may depend on that host, until the operator changes the site. */
        CHUNK_PLACEMENT(true),
        /** That host may have chunks whose storage class keeps one copy. */
        SINGLE_COPIES(false),
        /** No node can take over if the leader fails. */
        FAILOVER(false),
        /** No standby stores the changes. */
        SECOND_COPY(false);

        private final boolean blocksClients;

        Kind(boolean blocksClients) {
            this.blocksClients = blocksClients;
        }
    }

    /** Returns whether the disruption would make clients wait. The operator must accept that explicitly. */
    public boolean isOutage() {
        return caused && kind.blocksClients;
    }

    /** Joins the messages into one clause. */
    public static String describe(List<Risk> risks) {
        return risks.stream().map(Risk::message).collect(Collectors.joining(", and "));
    }

    /** Returns the error message of a command that is refused because of these outages. */
    public static String refusal(List<Risk> outages) {
        return "refused, because " + describe(outages) + ". To accept that clients wait, add --allow-outage";
    }
}
