package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Pause;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.Guide;

/**
 * Persists the voter state: the promised epoch, the accepted lineage, the membership and the pause. Not thread-safe.
 */
public final class VoterStateFile {
    private static final String HEADER = "mfsha voter-state 1";
    private static final String PROMISED = "promised ";
    /**
     * Prefix of the line {@code pause SERIAL NANOS NOTE}, which is present if the leader of the promised epoch has sent
     * a pause update.
     */
    private static final String PAUSE = "pause ";

    private static final int PAUSE_FIELDS = 4;
    /**
     * Prefix of the line {@code nodes candidate:NAME@ADDRESS witness:NAME@ADDRESS}, which is present if the membership
     * was changed at runtime.
     */
    private static final String NODES = "nodes";

    private static final Pattern NODE =
            Pattern.compile("(candidate|witness|remote):([^@]+)@([0-9a-f.:+]+)(?:#([0-9]+))?");

    private final Path file;

    public VoterStateFile(Path file) {
        this.file = file;
    }

    /** Returns the file of the node with the given DATA_PATH. */
    public static VoterStateFile in(Path dataPath) {
        return new VoterStateFile(dataPath.resolve("voter-state"));
    }

    /**
     * Loads the voter state at agent startup, creating it on the first start. Must be called before
     * {@link IncarnationNumber#next}, so that a node with an incarnation number always has a voter state, even after a
     * crash between the two calls.
     *
     * @param dataPath the directory that contains the incarnation number of the previous start
     * @throws IOException see {@link #initialize} for the first start and {@link #load} for later starts
     */
    public VoterState loadAtStartup(Path dataPath) throws IOException {
        return IncarnationNumber.isFirst(dataPath) ? initialize() : load();
    }

    /** Returns or throws the same as {@link #loadAtStartup}, but writes nothing. */
    public VoterState preview(Path dataPath) throws IOException {
        return IncarnationNumber.isFirst(dataPath) && Files.notExists(file) ? VoterState.INITIAL : load();
    }

    /**
     * Returns the voter state of a node that starts for the first time. Persists a blank state unless the file already
     * exists.
     *
     * @throws IOException if the file exists and is corrupt
     */
    public VoterState initialize() throws IOException {
        if (Files.notExists(file)) {
            save(VoterState.INITIAL);
        }
        return load();
    }

    /**
     * Returns the last saved voter state.
     *
     * @throws IOException if the file is missing or corrupt. A voter that has lost its state must not vote, because two
     *     leaders could be elected.
     */
    public VoterState load() throws IOException {
        Optional<List<String>> lines = DurableFile.read(file);
        if (lines.isEmpty()) {
            throw new IOException(
                    file + ": the voter state file is missing, although this node has run before. The node may have"
                            + " lost a promise and must not vote until it is replaced; see "
                            + Guide.REPLACE_HOST.reference());
        }
        List<String> text = lines.get();
        if (text.size() < 2 || !text.get(0).equals(HEADER) || !text.get(1).startsWith(PROMISED)) {
            throw new IOException(file + ": not a valid voter state file");
        }
        try {
            long promised = Long.parseLong(text.get(1).substring(PROMISED.length()));
            boolean hasPause = text.size() > 2 && text.get(2).startsWith(PAUSE);
            Pause pause = hasPause ? parsePause(text.get(2)) : Pause.NONE;
            int next = hasPause ? 3 : 2;
            boolean hasNodes = text.size() > next && text.get(next).startsWith(NODES + " ");
            MemberSet membership = hasNodes ? parseMembership(text.get(next)) : MemberSet.CONFIGURED;
            Lineage accepted = LineageText.parse(file, text.subList(hasNodes ? next + 1 : next, text.size()));
            return new VoterState(promised, accepted, membership, pause);
        } catch (NumberFormatException e) {
            throw new IOException(file + ": '" + text.get(1) + "' does not contain a valid epoch", e);
        }
    }

    private MemberSet parseMembership(String line) throws IOException {
        List<Member> members = new ArrayList<>();
        for (String item : line.substring(NODES.length() + 1).split(" ", -1)) {
            Matcher node = NODE.matcher(item);
            if (!node.matches()) {
                throw new IOException(file + ": '" + item + "' is not a valid member entry");
            }
            members.add(new Member(
                    new NodeId(node.group(2)),
                    NodeKind.valueOf(node.group(1).toUpperCase(Locale.ROOT)),
                    node.group(3),
                    node.group(4) == null ? 0 : Long.parseLong(node.group(4))));
        }
        return new MemberSet(members);
    }

    private Pause parsePause(String line) throws IOException {
        String[] fields = line.split(" ", PAUSE_FIELDS);
        try {
            return new Pause(Long.parseLong(fields[1]), Long.parseLong(fields[2]), fields[3]);
        } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException e) {
            throw new IOException(file + ": '" + line + "' is not a valid pause record", e);
        }
    }

    /** Saves the voter state and fsyncs it before returning. */
    public void save(VoterState state) throws IOException {
        List<String> lines = new ArrayList<>(List.of(HEADER, PROMISED + state.promised()));
        Pause pause = state.pause();
        if (!pause.equals(Pause.NONE)) {
            lines.add(PAUSE + pause.serial() + " " + pause.durationNanos() + " " + pause.note());
        }
        if (!state.memberSet().equals(MemberSet.CONFIGURED)) {
            lines.add(state.memberSet().members().stream()
                    .map(member -> member.kind().label() + ":" + member.id() + "@" + member.address()
                            + (member.firstIncarnation() > 0 ? "#" + member.firstIncarnation() : ""))
                    .collect(Collectors.joining(" ", NODES + " ", "")));
        }
        lines.addAll(LineageText.lines(state.accepted()));
        DurableFile.rewrite(file, lines);
    }
}
