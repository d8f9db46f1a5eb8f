package org.mfsha.core.search;

import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.Message.VoteDenied;

/** An in-flight message with its sender and receiver. */
record Envelope(int from, int to, Message message) {
    private static final long OLDEST_ROUND = -8;
    private static final long EXPIRED_ROUND = -9;

    /** Returns whether the message is a reply to a request. */
    boolean isReply() {
        return switch (message) {
            case Grant _, LeaseDenied _, Promise _, VoteDenied _, Paused _, Message.Superseded _ -> true;
            case Renew _, Propose _, Accept _, Resign _, PauseEnded _ -> false;
        };
    }

    /** Returns whether the message is a pre-vote request or a positive reply to one. */
    boolean isPreVote() {
        return switch (message) {
            case Propose propose -> propose.preVote();
            case Promise promise -> promise.preVote();
            default -> false;
        };
    }

    /**
     * Returns this message renumbered after the leader has sent further requests. Rounds are relative to the leader's
     * latest request.
     */
    Envelope aged(int leader, long epoch, long rounds) {
        return switch (message) {
            case Renew(long messageEpoch, long round, boolean leased, var status, var pause, var inSync)
            when messageEpoch == epoch && from == leader ->
                new Envelope(from, to, new Renew(messageEpoch, older(round, rounds), leased, status, pause, inSync));
            case Accept(long messageEpoch, long round, var lineage, var status, var memberSet)
            when messageEpoch == epoch && from == leader ->
                new Envelope(from, to, new Accept(messageEpoch, older(round, rounds), lineage, status, memberSet));
            case Grant(long messageEpoch, long round, long accepted, var status, long pause, var stored)
            when messageEpoch == epoch && to == leader ->
                new Envelope(from, to, new Grant(messageEpoch, older(round, rounds), accepted, status, pause, stored));
            default -> this;
        };
    }

    /** Returns whether the message is a lease request or grant whose round is too old to be tracked. */
    boolean hasExpiredRound() {
        return switch (message) {
            case Renew renew -> renew.round() == EXPIRED_ROUND;
            case Grant grant -> grant.round() == EXPIRED_ROUND;
            default -> false;
        };
    }

    private static long older(long round, long rounds) {
        return round - rounds < OLDEST_ROUND ? EXPIRED_ROUND : round - rounds;
    }
}
