package org.mfsha.node.config;

import static org.mfsha.node.config.Key.Effect.RELOAD;
import static org.mfsha.node.config.Key.Effect.RESTART;
import static org.mfsha.node.config.Key.Effect.RESTART_ALL;
import static org.mfsha.node.config.Key.Scope.CLUSTER;
import static org.mfsha.node.config.Key.Scope.HOST;
import static org.mfsha.node.config.Key.Scope.MASTERS;
import static org.mfsha.node.config.Key.Scope.NODE;
import static org.mfsha.node.config.ValueType.ELECTION_MODE;
import static org.mfsha.node.config.ValueType.KEYWORDS;
import static org.mfsha.node.config.ValueType.LISTEN_ADDRESSES;
import static org.mfsha.node.config.ValueType.PATH;
import static org.mfsha.node.config.ValueType.REPLICATION_MODE;
import static org.mfsha.node.config.ValueType.SEVERITY;
import static org.mfsha.node.config.ValueType.SUBNETS;
import static org.mfsha.node.config.ValueType.TEXT;
import static org.mfsha.node.config.ValueType.nodes;
import static org.mfsha.node.config.ValueType.number;
import static org.mfsha.node.config.ValueType.size;

import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.ToIntFunction;
import org.mfsha.core.NodeKind;
import org.mfsha.core.replica.SynchronousStandbys;

/**
 * Declares the keys of {@code mfsha.cfg}, each with its type, default, scope and the time at which a change takes
 * effect. {@code mfsha.cfg.dist} describes them, and the suffix of a name gives the unit. Read a public constant of
 * this class with {@link Config#value}. The other keys are available only through methods of {@link Config}, which
 * combine them with related keys. Immutable.
 *
 * @param <T> the type of the value
 */
public final class Key<T> {
    /** Written only while this class is initialized. */
    private static final List<Key<?>> DECLARED = new ArrayList<>();

    static final Key<String> NODE_NAME = new Key<>("NODE_NAME", TEXT, "", HOST, RESTART);
    static final Key<List<Node>> CANDIDATES = new Key<>("CANDIDATES", nodes(NodeKind.CANDIDATE), "", NODE, RESTART);
    static final Key<List<Node>> WITNESSES = new Key<>("WITNESSES", nodes(NodeKind.WITNESS), "", NODE, RESTART);
    static final Key<List<Node>> REMOTE_STANDBYS =
            new Key<>("REMOTE_STANDBYS", nodes(NodeKind.REMOTE), "", NODE, RESTART);
    public static final Key<Long> FAILBACK_SECONDS =
            new Key<>("FAILBACK_SECONDS", number(0, 604_800), "0", MASTERS, RELOAD);
    static final Key<Long> AGENT_PORT = new Key<>("AGENT_PORT", number(1, 65_535), "9430", NODE, RESTART_ALL);
    public static final Key<Long> HTTP_PORT = new Key<>("HTTP_PORT", number(0, 65_535), "9431", NODE, RESTART);
    public static final Key<ListenAddresses> HTTP_LISTEN =
            new Key<>("HTTP_LISTEN", LISTEN_ADDRESSES, ListenAddresses.CLUSTER, NODE, RESTART);
    static final Key<String> VIRTUAL_IP = new Key<>("VIRTUAL_IP", TEXT, "", NODE, RESTART);
    static final Key<String> INTERFACE = new Key<>("INTERFACE", TEXT, "", HOST, RESTART);

    static final Key<Path> KEY_FILE = new Key<>("KEY_FILE", PATH, "/etc/mfs/mfsha.key", NODE, RESTART);
    static final Key<Path> DATA_PATH = new Key<>("DATA_PATH", PATH, "/var/lib/mfsha", NODE, RESTART);
    static final Key<Path> CONTROL_SOCKET = new Key<>("CONTROL_SOCKET", PATH, "", NODE, RESTART);
    static final Key<Path> MASTER_PROGRAM = new Key<>("MASTER_PROGRAM", PATH, "/usr/sbin/mfsmaster", NODE, RESTART);
    static final Key<Path> MASTER_CFG = new Key<>("MASTER_CFG", PATH, "/etc/mfs/mfsmaster.cfg", NODE, RESTART);
    static final Key<Path> MASTER_DATA_PATH = new Key<>("MASTER_DATA_PATH", PATH, "/var/lib/mfs", HOST, RESTART);
    static final Key<Path> GUARD_PROGRAM = new Key<>("GUARD_PROGRAM", PATH, "", NODE, RESTART);
    public static final Key<Level> LOG_LEVEL = new Key<>("LOG_LEVEL", SEVERITY, "info", NODE, RELOAD);
    public static final Key<String> SILENCED_FINDINGS = new Key<>("SILENCED_FINDINGS", KEYWORDS, "", NODE, RELOAD);

    static final Key<ElectionMode> ELECTION = new Key<>("ELECTION", ELECTION_MODE, "internal", NODE, RESTART);
    static final Key<Long> SETTLE_MILLIS = new Key<>("SETTLE_MILLIS", number(0, 60_000), "1200", CLUSTER, RESTART);
    public static final Key<Long> LEASE_MILLIS =
            new Key<>("LEASE_MILLIS", number(50, 600_000), "500", CLUSTER, RESTART_ALL);
    public static final Key<Long> DETECTION_MILLIS =
            new Key<>("DETECTION_MILLIS", number(50, 600_000), "500", CLUSTER, RESTART);

    public static final Key<List<Subnet>> METALOGGERS = new Key<>("METALOGGERS", SUBNETS, "", MASTERS, RELOAD);
    public static final Key<Long> MASTER_HANG_MILLIS =
            new Key<>("MASTER_HANG_MILLIS", number(100, 3_600_000), "3000", MASTERS, RELOAD);
    public static final Key<Long> START_TIMEOUT_MILLIS =
            new Key<>("START_TIMEOUT_MILLIS", number(100, 3_600_000), "5000", MASTERS, RELOAD);
    public static final Key<Long> CHUNKSERVER_WAIT_MILLIS =
            new Key<>("CHUNKSERVER_WAIT_MILLIS", number(0, 60_000), "6000", MASTERS, RELOAD);
    public static final Key<Long> REPLICA_MAX_AGE_HOURS =
            new Key<>("REPLICA_MAX_AGE_HOURS", number(1, 120), "24", NODE, RELOAD);
    public static final Key<Long> VERIFY_HOURS = new Key<>("VERIFY_HOURS", number(0, 8_760), "24", NODE, RELOAD);
    public static final Key<Long> REPLICATIONS_DELAY_SECONDS =
            new Key<>("REPLICATIONS_DELAY_SECONDS", number(0, 86_400), "60", MASTERS, RELOAD);
    // A chunk lock lasts 120 s and a write takes up to 81 s, so a clock that is 30 s ahead cannot expire a lock that is
    // in use.
    public static final Key<Long> MAX_CLOCK_OFFSET_SECONDS =
            new Key<>("MAX_CLOCK_OFFSET_SECONDS", number(1, 1_000_000_000), "30", NODE, RELOAD);
    static final Key<SynchronousStandbys.Mode> SYNCHRONOUS =
            new Key<>("SYNCHRONOUS", REPLICATION_MODE, "on", MASTERS, RELOAD);
    public static final Key<Long> DOWNLOAD_BYTES_PER_SECOND =
            new Key<>("DOWNLOAD_BYTES_PER_SECOND", size(0), "0", HOST, RELOAD);

    public static final Key<Long> ARCHIVE_KEEP_DAYS =
            new Key<>("ARCHIVE_KEEP_DAYS", number(1, 36_500), "30", NODE, RELOAD);
    public static final Key<Long> ARCHIVE_MAX_SIZE =
            new Key<>("ARCHIVE_MAX_SIZE", size(64L << 20), "20GiB", NODE, RELOAD);
    public static final Key<Long> ARCHIVE_CHECKPOINT_HOURS =
            new Key<>("ARCHIVE_CHECKPOINT_HOURS", number(1, 8_760), "24", NODE, RELOAD);
    public static final Key<Long> ARCHIVE_SEGMENT_MINUTES =
            new Key<>("ARCHIVE_SEGMENT_MINUTES", number(1, 1_440), "60", NODE, RELOAD);
    public static final Key<Path> HOOKS_PATH = new Key<>("HOOKS_PATH", PATH, "/etc/mfs/mfsha.d", NODE, RESTART);
    public static final Key<Long> HOOK_TIMEOUT_SECONDS =
            new Key<>("HOOK_TIMEOUT_SECONDS", number(1, 600), "20", NODE, RELOAD);

    /** All keys, in the order of their declaration. */
    static final List<Key<?>> ALL = List.copyOf(DECLARED);

    /** The nodes that share a value. */
    enum Scope {
        /** Each node has its own value, and a join token omits it. */
        HOST,
        /** Each node has its own value, which starts as a copy from the join token. */
        NODE,
        /** Cluster-wide, but used only with mfsmaster, so that a witness's value is not compared. */
        MASTERS,
        /** Cluster-wide, and used by all nodes. */
        CLUSTER
    }

    /** The event at which a new value takes effect. */
    enum Effect {
        RELOAD(""),
        RESTART(" (after a restart of the agent)"),
        RESTART_ALL(" (after a restart of ALL agents together; an agent that restarts alone leaves the quorum)");

        /** The text that is appended to the description of a changed value, to state when the change takes effect. */
        final String note;

        Effect(String note) {
            this.note = note;
        }
    }

    final String name;
    final ValueType<T> type;
    /** The default as it would be written in the file; empty if there is none, or if it depends on other values. */
    final String defaultText;

    final Scope scope;
    final Effect effect;

    private Key(String name, ValueType<T> type, String defaultText, Scope scope, Effect effect) {
        this.name = name;
        this.type = type;
        this.defaultText = defaultText;
        this.scope = scope;
        this.effect = effect;
        DECLARED.add(this);
    }

    boolean isClusterWide() {
        return scope == MASTERS || scope == CLUSTER;
    }

    boolean isReloadable() {
        return effect == RELOAD;
    }

    /** Converts a text, or returns empty if it is invalid. Passes each problem and its remedy to {@code report}. */
    Optional<T> parse(String text, BiConsumer<String, String> report) {
        return type.parser().apply(new ValueType.Input(name, text, defaultText, report));
    }

    /** Returns whether the named key describes one host, so that another node must not copy its value. */
    public static boolean isHostSpecific(String name) {
        return byName(name).filter(key -> key.scope == HOST).isPresent();
    }

    /** Returns the key that lists the nodes of a kind. */
    static Key<List<Node>> listing(NodeKind kind) {
        return switch (kind) {
            case CANDIDATE -> CANDIDATES;
            case WITNESS -> WITNESSES;
            case REMOTE -> REMOTE_STANDBYS;
        };
    }

    static Optional<Key<?>> byName(String name) {
        return ALL.stream().filter(key -> key.name.equals(name)).findFirst();
    }

    /** Returns a value in the spelling in which nodes compare and exchange it. */
    String canonical(String text) {
        return type.ignoresCase() ? text.toLowerCase(Locale.ROOT) : text;
    }

    /** Returns the key whose name is most similar to the given unknown name, or empty if no key is similar enough. */
    static Optional<Key<?>> closestTo(String name) {
        ToIntFunction<Key<?>> distance = key -> EditDistance.between(name.toUpperCase(Locale.ROOT), key.name);
        return ALL.stream()
                .min(Comparator.comparingInt(distance))
                .filter(key -> distance.applyAsInt(key) <= Math.max(2, name.length() / 3));
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
