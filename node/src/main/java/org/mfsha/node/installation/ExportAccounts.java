package org.mfsha.node.installation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

/**
 * The IDs of users and groups, with which the accounts in mfsmaster's copy of the exports are replaced. Immutable.
 *
 * <p>At each reload, mfsmaster looks up every {@code maproot} and {@code mapall} that is not a numeric {@code UID:GID}
 * pair. It serves no client meanwhile, and ignores the line if the lookup fails. The checksum of the exports, which
 * decides whether a client must register again, covers only the IDs. The replacement therefore does not change it
 * (exports.c, exports_parseuidgid and exports_entry_checksum, 3.0.117 to 4.59.2).
 *
 * @param ids {@code UID:GID} for a user, with its primary group, and {@code GID} for a group
 */
public record ExportAccounts(Map<Account, String> ids) {
    /** Contains no account. */
    public static final ExportAccounts NONE = new ExportAccounts(Map.of());

    /** Splits a line that has options (exports.c, exports_parseline). */
    private static final Pattern ENTRY = Pattern.compile(
            "(?s)(?<start>[ \t]*+(?:(?i:DEFAULTS)|[^# \t][^ \t]*+[ \t]++(?<path>[^ \t]++))[ \t]++)(?<options>.*)");

    /** Matches one option. A name may contain spaces (exports.c, exports_strsep). */
    private static final Pattern MAPPING =
            Pattern.compile("(?s)(?<key>[ \t]*map(?:root|all)=)(?<user>[^:]*?)(?::(?<group>.*?))?"
                    + "(?<![ \t\r])[ \t\r]*+"); // Tries each run of blanks only once.

    private static final Pattern ENCODED = Pattern.compile("(?s)account (USER|GROUP) ([0-9]+(?::[0-9]+)?) (.+)");

    /** The kinds of accounts. */
    public enum Kind {
        USER,
        GROUP
    }

    /**
     * A user or a group.
     *
     * @param name the bytes in the exports, as ISO 8859-1; a number for a user whose primary group is needed
     */
    public record Account(Kind kind, String name) {
        /** Returns whether an account could have this name. If a comma is mistyped, the name contains other options. */
        boolean isPlausible() {
            return name.chars().noneMatch(character -> character == '=' || character < ' ');
        }

        /** Omits the text after an equals sign, which may be a password. */
        @Override
        public String toString() {
            return kind.name().toLowerCase(Locale.ROOT) + " " + name.split("=", 2)[0];
        }
    }

    /** The value of one {@code maproot} or {@code mapall}. mfsmaster reads an empty user or group as 0. */
    private record Mapping(String key, String user, Optional<String> group) {
        static Optional<Mapping> parse(String option) {
            Matcher match = MAPPING.matcher(option);
            return match.matches()
                    ? Optional.of(new Mapping(
                            match.group("key"),
                            zeroIfEmpty(match.group("user")),
                            Optional.ofNullable(match.group("group")).map(Mapping::zeroIfEmpty)))
                    : Optional.empty();
        }

        private static String zeroIfEmpty(String name) {
            return name.isEmpty() ? "0" : name;
        }

        /** Without a group, the user's primary group applies, so even a number is looked up. */
        Optional<Account> userAccount() {
            return group.isPresent() && isNumber(user) ? Optional.empty() : Optional.of(new Account(Kind.USER, user));
        }

        Optional<Account> groupAccount() {
            return group.filter(name -> !isNumber(name)).map(name -> new Account(Kind.GROUP, name));
        }

        Stream<Account> accounts() {
            return Stream.concat(userAccount().stream(), groupAccount().stream());
        }

        private static boolean isNumber(String name) {
            return name.matches("[0-9]+");
        }
    }

    /** @param isMeta whether the line exports the trash, for which mfsmaster ignores a mapping without any lookup */
    private record Line(String start, List<String> options, boolean isMeta) {
        static List<Line> of(SharedConfig config) {
            return Stream.of(config.text(SettingsFile.EXPORTS).split("\n", -1))
                    .map(Line::parse)
                    .toList();
        }

        private static Line parse(String text) {
            Matcher match = ENTRY.matcher(text);
            return match.matches()
                    ? new Line(
                            match.group("start"),
                            List.of(match.group("options").split(",", -1)),
                            ".".equals(match.group("path")))
                    : new Line(text, List.of(), false);
        }

        Stream<Mapping> mappings() {
            return options.stream().map(Mapping::parse).flatMap(Optional::stream);
        }
    }

    /** Copies the map. */
    public ExportAccounts {
        ids = Map.copyOf(ids);
    }

    /** Returns the accounts that a configuration's exports name, in their order. */
    static Set<Account> namedIn(SharedConfig config) {
        return Line.of(config).stream()
                .flatMap(Line::mappings)
                .flatMap(Mapping::accounts)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Returns these IDs, and those of the other table for the accounts that this one lacks. */
    public ExportAccounts withFallback(ExportAccounts other) {
        Map<Account, String> merged = new HashMap<>(other.ids);
        merged.putAll(ids);
        return new ExportAccounts(merged);
    }

    /** Returns the IDs of only those accounts that a configuration names. */
    ExportAccounts limitedTo(SharedConfig config) {
        Map<Account, String> named = new HashMap<>(ids);
        named.keySet().retainAll(namedIn(config));
        return new ExportAccounts(named);
    }

    /** Returns the accounts of a configuration that have no IDs in this table. */
    List<Account> missingFor(SharedConfig config) {
        return namedIn(config).stream()
                .filter(account -> !ids.containsKey(account))
                .toList();
    }

    /**
     * Returns the exports in a form for which mfsmaster looks nothing up. Each line keeps its number. A line with an
     * account that has no IDs becomes a comment, because mfsmaster would ignore it too.
     */
    public String numericExports(SharedConfig config) {
        return Line.of(config).stream().map(this::numeric).collect(Collectors.joining("\n"));
    }

    private String numeric(Line line) {
        if (line.isMeta() || obstacle(line).isPresent()) {
            return (line.isMeta() ? "" : "# ") + line.start() + String.join(",", line.options());
        }
        return line.options().stream()
                .map(option -> Mapping.parse(option).map(this::numeric).orElse(option))
                .collect(Collectors.joining(",", line.start(), ""));
    }

    private String numeric(Mapping mapping) {
        String user = mapping.userAccount().map(ids::get).orElse(mapping.user());
        Optional<String> group = mapping.groupAccount().map(ids::get).or(mapping::group);
        return mapping.key() + group.map(id -> withoutGroup(user) + ":" + id).orElse(user);
    }

    private static String withoutGroup(String userIds) {
        return userIds.split(":", 2)[0];
    }

    private Optional<Account> obstacle(Line line) {
        return line.isMeta()
                ? Optional.empty()
                : line.mappings()
                        .flatMap(Mapping::accounts)
                        .filter(account -> !ids.containsKey(account))
                        .findFirst();
    }

    /** Returns a warning for each line that mfsmaster does not get, because one of its accounts has no IDs. */
    public List<String> warnings(SharedConfig config) {
        List<String> warnings = new ArrayList<>();
        List<Line> lines = Line.of(config);
        for (int index = 0; index < lines.size(); index++) {
            String location = SettingsFile.EXPORTS.defaultName() + ", line " + (index + 1);
            obstacle(lines.get(index)).ifPresent(account -> warnings.add(location + ": could not resolve " + account));
        }
        return warnings;
    }

    /** Describes each account that has other IDs in this table than in the one in use. */
    public List<String> changesSince(ExportAccounts used) {
        return ids.entrySet().stream()
                .filter(entry ->
                        !used.ids.getOrDefault(entry.getKey(), entry.getValue()).equals(entry.getValue()))
                .map(entry -> SettingsFile.EXPORTS.defaultName() + ": " + entry.getKey() + " is now " + entry.getValue()
                        + " instead of " + used.ids.get(entry.getKey()))
                .sorted()
                .toList();
    }

    /**
     * Describes the IDs that a configuration uses, for example {@code {group staff=50, user web=1001:1001}}. Agents
     * compare this text and its digest, so it must not change between releases.
     */
    public String describe(SharedConfig config) {
        SortedMap<String, String> used = new TreeMap<>();
        for (Mapping mapping : Line.of(config).stream().flatMap(Line::mappings).toList()) {
            for (Account account : mapping.accounts().toList()) {
                String value = ids.getOrDefault(account, "unknown");
                if (mapping.group().isEmpty()) {
                    used.put(account.toString(), value);
                } else {
                    used.putIfAbsent(account.toString(), withoutGroup(value));
                }
            }
        }
        return used.toString();
    }

    /** Returns the IDs in the form that {@link SharedConfig#digestWith} takes. */
    public String idsFor(SharedConfig config) {
        return namedIn(config).isEmpty() ? "" : describe(config);
    }

    /** Encodes the table as the lines of its state file. */
    public List<String> encode() {
        return ids.entrySet().stream()
                .map(entry -> "account " + entry.getKey().kind() + " " + entry.getValue() + " "
                        + entry.getKey().name())
                .sorted()
                .toList();
    }

    /** Decodes the output of {@link #encode}, and ignores all other lines. */
    public static ExportAccounts decode(List<String> lines) {
        Map<Account, String> ids = new HashMap<>();
        for (String line : lines) {
            Matcher match = ENCODED.matcher(line);
            if (match.matches()) {
                ids.put(new Account(Kind.valueOf(match.group(1)), match.group(3)), match.group(2));
            }
        }
        return new ExportAccounts(ids);
    }
}
