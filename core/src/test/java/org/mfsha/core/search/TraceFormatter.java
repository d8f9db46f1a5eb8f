package org.mfsha.core.search;

import java.util.stream.Collectors;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Flaw;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;

/** Formats events, messages and actions for traces. Times are in multiples of {@link Flaw#ONE_UNIT}. */
final class TraceFormatter {
    private TraceFormatter() {}

    static String format(Event event) {
        return switch (event) {
            case Event.Tick _ -> "timer fires";
            case Event.Received(NodeId from, Message message) -> "receives from " + from + ": " + format(message);
            case Event.LocalStatusChanged(var status) ->
                "local log position is " + status.position() + (status.hot() ? ", hot" : "");
            default -> event.toString();
        };
    }

    static String format(Message message) {
        return switch (message) {
            case Message.Renew(long epoch, long round, var _, var _, var pause, var _) ->
                "renew " + epoch + " (" + round + ")" + format(pause);
            case Message.Grant(long epoch, long round, var _, var _, long pause, var _) ->
                "grant " + epoch + " (" + round + ")" + (pause > 0 ? ", pause " + pause + " persisted" : "");
            case Message.LeaseDenied(long epoch, long promised) ->
                "lease denied for epoch " + epoch + ", promised " + promised;
            case Message.Propose(long epoch, boolean preVote, var status, var _) ->
                "propose " + epoch + (preVote ? " (pre-vote)" : "") + " with " + status.position();
            case Message.Promise(
                    long epoch,
                    boolean preVote,
                    var grant,
                    var _,
                    var _,
                    var status,
                    var _,
                    var _,
                    var _) ->
                "promise " + epoch
                        + (preVote ? " (pre-vote)" : ", granted " + grant.ageNanos() / Flaw.ONE_UNIT + " ago")
                        + " with " + status.position();
            case Message.VoteDenied(long epoch, long promised, boolean live, long _) ->
                "vote denied for epoch " + epoch + (live ? ", in contact with a leader" : ", promised " + promised);
            case Message.Paused(long epoch, long promised, long remaining, var _) ->
                "vote denied for epoch " + epoch + ", paused for the leader of epoch " + promised + ", "
                        + remaining / Flaw.ONE_UNIT + " remaining";
            case Message.Superseded(long epoch) -> "superseded by epoch " + epoch;
            case Message.PauseEnded(long epoch, long serial) ->
                "pause of epoch " + epoch + " has ended (" + serial + ")";
            case Message.Accept(long epoch, long round, var _, var _, var _) -> "accept " + epoch + " (" + round + ")";
            case Message.Resign(var resignation) ->
                "resignation of epoch " + resignation.epoch() + " at " + resignation.end();
        };
    }

    static String format(Action action) {
        return switch (action) {
            case Action.StartServing(Lineage lineage, long until, boolean _) ->
                "serves epoch " + lineage.epoch() + " for " + until / Flaw.ONE_UNIT;
            case Action.ExtendLease(long until) -> "extends its lease to " + until / Flaw.ONE_UNIT;
            case Action.ShortenLease(long _, long _, long until) -> "shortens its lease to " + until / Flaw.ONE_UNIT;
            case Action.Resume(long until) -> "resumes serving for " + until / Flaw.ONE_UNIT;
            case Action.StopServing(long epoch, String reason) -> "stops serving epoch " + epoch + ": " + reason;
            case Action.Follow(NodeId leader, Lineage lineage) -> "follows " + leader + " in epoch " + lineage.epoch();
            case Action.FetchTail(NodeId from, var upTo) -> "fetches from " + from + " up to " + upTo;
            default -> action.toString();
        };
    }

    static String format(VoterState voterState) {
        return "promised " + voterState.promised() + ", accepted "
                + voterState.accepted().records().stream()
                        .map(TraceFormatter::format)
                        .collect(Collectors.joining(", ", "[", "]"))
                + format(voterState.pause());
    }

    private static String format(Pause pause) {
        return pause.serial() == 0
                ? ""
                : ", pause " + pause.serial() + " for " + (double) pause.durationNanos() / Flaw.ONE_UNIT;
    }

    private static String format(EpochRecord record) {
        return record.epoch() + " of " + record.leader();
    }
}
