package org.mfsha.moosefs.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * The answer to the question "do all chunks stay readable if any one host is lost?". It is yes without any exception
 * if there is no obstacle. Agents exchange this record, and it is part of the status. Immutable.
 *
 * @param obstacles in the order of their kinds, which puts the most serious first
 */
public record HostLoss(List<Obstacle> obstacles) {
    /** The answer while no mfsmaster has described its chunks. */
    public static final HostLoss UNKNOWN = new HostLoss(
            List.of(new Obstacle(Kind.PENDING, List.of(), "the state of the chunks is unknown", Optional.empty())));

    /** Sorts the obstacles. */
    public HostLoss {
        obstacles =
                obstacles.stream().sorted(Comparator.comparing(Obstacle::kind)).toList();
    }

    /** The possible answers. */
    public enum Answer {
        NO,
        UNKNOWN,
        /** The only exceptions are those that the site has chosen. */
        YES
    }

    /** The consequence of an obstacle for a planned stop of one of its hosts. */
    public enum Stop {
        /** The stop changes nothing. */
        PROCEED,
        /** Some files may be unreadable meanwhile, as their storage class intends. */
        WARN,
        /** The stop may block clients, but that normally ends by itself. */
        WAIT,
        /** The stop may block clients until the operator changes the site. */
        REFUSE
    }

    /** The reasons for which the loss of a host may make chunks unreadable. */
    public enum Kind {
        /** Chunks have only one of their copies. */
        ONE_COPY(Answer.NO, Stop.WAIT),
        /** A storage class lets mfsmaster put too much of a chunk on one host. */
        RULE(Answer.NO, Stop.REFUSE),
        /** The rules are sufficient, but chunks do not follow them yet. */
        NOT_MOVED(Answer.NO, Stop.WAIT),
        /** Chunks are unreadable already. */
        MISSING(Answer.NO, Stop.PROCEED),
        /** mfsmaster does not give the evidence. */
        NO_EVIDENCE(Answer.UNKNOWN, Stop.REFUSE),
        /** The evidence is not complete yet. */
        PENDING(Answer.UNKNOWN, Stop.WAIT),
        /** The site has all its chunkservers on one host. */
        ONLY_HOST(Answer.YES, Stop.REFUSE),
        /** A storage class creates one copy, and adds the others later. */
        NEW_CHUNKS(Answer.YES, Stop.WAIT),
        /** A storage class keeps one copy. */
        SINGLE_COPY(Answer.YES, Stop.WARN);

        private final Answer answer;
        private final Stop stop;

        Kind(Answer answer, Stop stop) {
            this.answer = answer;
            this.stop = stop;
        }

        /** Returns the best answer that is possible with such an obstacle. */
        public Answer answer() {
            return answer;
        }

        /** Returns the consequence for a planned stop. */
        public Stop stop() {
            return stop;
        }
    }

    /**
     * A reason for which some hosts cannot be lost.
     *
     * @param addresses the dotted IPv4 addresses of the chunkservers on those hosts; empty if any host may be affected
     * @param reason a clause for the operator
     * @param remedy a clause that keeps every separation that the site has configured; empty if none is known here
     */
    public record Obstacle(Kind kind, List<String> addresses, String reason, Optional<String> remedy) {
        /** Copies the list. */
        public Obstacle {
            addresses = List.copyOf(addresses);
        }
    }

    /**
     * Returns the obstacles that follow from the numbers of chunks alone.
     *
     * @param endangered the chunks that have one copy, although they should have more by now
     * @param singleCopy the chunks whose storage class keeps one copy
     * @param addresses those of all connected chunkservers; empty if they are unknown
     */
    public static HostLoss ofCounts(long missing, long endangered, long singleCopy, List<String> addresses) {
        List<Obstacle> found = new ArrayList<>();
        if (missing > 0) {
            found.add(counted(Kind.MISSING, addresses, missing, "is missing", "are missing"));
        }
        if (endangered > 0) {
            found.add(counted(
                    Kind.ONE_COPY,
                    addresses,
                    endangered,
                    "has only one of its copies",
                    "have only one of their copies"));
        }
        if (singleCopy > 0) {
            found.add(counted(Kind.SINGLE_COPY, addresses, singleCopy, "has one copy", "have one copy"));
        }
        return new HostLoss(found);
    }

    static Obstacle counted(Kind kind, List<String> addresses, long count, String singular, String plural) {
        return new Obstacle(kind, addresses, phrase(count, singular, plural), Optional.empty());
    }

    /** Formats a number of chunks with the matching verb, such as "1 chunk is" or "1,200 chunks are". */
    public static String phrase(long count, String singularVerb, String pluralVerb) {
        return count == 1 ? "1 chunk " + singularVerb : String.format(Locale.ROOT, "%,d chunks %s", count, pluralVerb);
    }

    /** Joins the first three names, and counts the others. */
    static String names(List<String> names) {
        int shown = Math.min(names.size(), 3);
        return String.join(", ", names.subList(0, shown))
                + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
    }

    /** Returns the answer for the whole site. */
    public Answer answer() {
        return obstacles.isEmpty() ? Answer.YES : obstacles.getFirst().kind().answer();
    }

    /** Returns the answer for the host that has these dotted IPv4 addresses. */
    public HostLoss forHost(Set<String> addresses) {
        return new HostLoss(obstacles.stream()
                .filter(each -> each.addresses().isEmpty() || !Collections.disjoint(each.addresses(), addresses))
                .toList());
    }
}
