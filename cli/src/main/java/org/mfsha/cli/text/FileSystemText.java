package org.mfsha.cli.text;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.mfsha.node.status.ChunkCounts;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.RecordJson;

/** Formats the lines of the status about the file system. Their number does not grow with the size of the site. */
record FileSystemText(AnsiStyle style) {
    private static final String INDENT = " ".repeat("Chunkservers: ".length());
    private static final int MAX_NAMED = 3;

    List<String> lines(FileSystemStatus fileSystem) {
        List<String> lines = new ArrayList<>();
        String unknown = style.warning("unknown");
        lines.add("Chunkservers: " + fileSystem.chunkservers().map(this::counts).orElse(unknown));
        fileSystem.chunkservers().map(FileSystemText::names).ifPresent(lines::addAll);
        lines.add("Mounts:       " + fileSystem.mounts().map(this::counts).orElse(unknown));
        fileSystem.mounts().map(FileSystemText::names).ifPresent(lines::addAll);
        if (fileSystem.mounts().filter(mounts -> mounts.absent() > 0).isPresent()) {
            lines.add(INDENT + "if an absent mount is in use, check its host's network and `pgrep -a mfsmount`");
        }
        lines.add("Chunks:       " + fileSystem.chunks().map(this::chunks).orElse(unknown));
        if (fileSystem.chunks().filter(chunks -> chunks.missing() > 0).isPresent()) {
            lines.add(INDENT + "`mfscli -SMF` lists the files with missing chunks");
        }
        fileSystem.metaloggers().map(this::metaloggers).ifPresent(lines::addAll);
        return lines;
    }

    private List<String> metaloggers(List<MetaloggerStatus> all) {
        List<String> lines = new ArrayList<>();
        all.stream()
                .sorted(Comparator.comparing(host -> host.state() == MetaloggerStatus.State.CONNECTED))
                .limit(MAX_NAMED)
                .forEach(host -> lines.add((lines.isEmpty() ? "Metaloggers:  " : INDENT) + describe(host)));
        if (all.size() > MAX_NAMED) {
            lines.add(INDENT + "and " + number(all.size() - MAX_NAMED) + " more; see `mfsha status --json`");
        }
        return lines;
    }

    private String describe(MetaloggerStatus host) {
        String state = RecordJson.label(host.state());
        String position = ", at position " + host.position();
        return host.state() == MetaloggerStatus.State.CONNECTED
                ? host.address() + " " + state + position
                : host.address() + " " + style.warning(state) + position + " since " + host.updated();
    }

    private String counts(PeerCounts peers) {
        return number(peers.connected()) + " connected"
                + unlessZero(peers.refused(), "REFUSED", style::error)
                + unlessZero(peers.absent(), "absent", style::warning);
    }

    private String chunks(ChunkCounts chunks) {
        return number(chunks.total()) + " in total"
                + unlessZero(chunks.missing(), "MISSING", style::error)
                + unlessZero(chunks.endangered(), "endangered", style::error)
                + unlessZero(chunks.singleCopy(), "with one copy by design", text -> text);
    }

    private static List<String> names(PeerCounts peers) {
        List<String> lines = new ArrayList<>();
        peers.unavailable().stream()
                .limit(MAX_NAMED)
                .forEach(peer -> lines.add(INDENT + peer.name()
                        + (peer.host().equals(peer.address()) ? "" : " (" + peer.address() + ")")
                        + ": " + RecordJson.label(peer.state()).replace('-', ' ') + " since " + peer.since()));
        int others = peers.absent() + peers.refused() - lines.size();
        if (others > 0) {
            lines.add(INDENT + "and " + number(others) + " more; see `mfsha status --json`");
        }
        return lines;
    }

    private static String unlessZero(long count, String label, UnaryOperator<String> highlight) {
        return count == 0 ? "" : ", " + highlight.apply(number(count) + " " + label);
    }

    private static String number(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }
}
