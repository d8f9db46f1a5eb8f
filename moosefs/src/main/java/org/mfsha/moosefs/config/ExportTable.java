package org.mfsha.moosefs.config;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Predicts the rights that mfsmaster gives a mount under an {@code mfsexports.cfg} (exports.c, 3.0.117 to 4.59.2). It
 * does not validate the options that have no effect on those rights. Immutable.
 */
public final class ExportTable {
    /** The directory of a mount that shows the trash ({@code mfsmount -m}). */
    public static final String TRASH = ".";

    private final List<Entry> entries;

    /** The rights of a mount. */
    public enum Rights {
        REFUSED,
        READ_ONLY,
        /** The session is not read-only, but the export has {@code disable=write}. */
        WRITE_DISABLED,
        WRITABLE
    }

    /**
     * The facts by which mfsmaster selects an export.
     *
     * @param version the client's version as it is encoded on the wire
     * @param directory the mounted directory, starting with a slash, or {@link #TRASH}
     * @param password one of the {@link #passwords} of any table, if the mount has a password
     */
    public record Request(InetAddress address, int version, String directory, Optional<String> password) {}

    private record Entry(AddressRange clients, String directory, ExportOptions options) {
        boolean appliesTo(Request request, String mounted) {
            return clients.contains(request.address())
                    && request.version() >= options.minVersion()
                    && (mounted.equals(directory) || (options.allDirectories() && mounted.startsWith(directory + "/")))
                    && (options.password().isEmpty() || options.password().equals(request.password()));
        }

        /** Any one advantage suffices, so a later read-only entry can replace a writable one. */
        boolean replaces(Entry earlier) {
            ExportOptions other = earlier.options;
            return (other.readOnly() && !options.readOnly())
                    || (options.keepsRoot() && !other.keepsRoot())
                    || (options.admin() && !other.admin())
                    || (options.password().isPresent() && other.password().isEmpty())
                    || directory.length() > earlier.directory.length();
        }
    }

    private ExportTable(List<Entry> entries) {
        this.entries = List.copyOf(entries);
    }

    /**
     * Parses the file.
     *
     * @param text its bytes as ISO 8859-1; {@link #rightsOf} requires numeric user IDs in it
     */
    public static ExportTable parse(String text) {
        List<Entry> entries = new ArrayList<>();
        ExportOptions defaults = ExportOptions.NONE;
        for (String line : text.split("\n", -1)) {
            String[] fields = line.strip().split("[ \t]+", 2);
            if (fields.length < 2 || fields[0].startsWith("#")) {
                continue;
            }
            try {
                if (fields[0].equalsIgnoreCase("DEFAULTS")) {
                    defaults = defaults.with(fields[1], false);
                } else {
                    entries.add(entry(AddressRange.parse(fields[0]), fields[1], defaults));
                }
            } catch (IllegalArgumentException _) {
                // mfsmaster skips an invalid line, too.
            }
        }
        return new ExportTable(entries);
    }

    private static Entry entry(AddressRange clients, String rest, ExportOptions defaults) {
        String[] fields = rest.split("[ \t]+", 2);
        var directory = new String(fields[0].getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        return new Entry(
                clients,
                normalize(directory),
                defaults.with(fields.length > 1 ? fields[1] : "", directory.equals(TRASH)));
    }

    /** Returns a path with one leading slash and no trailing one. The root directory becomes the empty string. */
    private static String normalize(String directory) {
        return directory.equals(TRASH)
                ? TRASH
                : ("/" + directory).replaceFirst("^/+", "/").replaceFirst("(?<!/)/++\\z", "");
    }

    /** Returns whether any entry applies to an IPv4 address, whatever it mounts. */
    public boolean hasEntryFor(InetAddress client) {
        return entries.stream().anyMatch(entry -> entry.clients.contains(client));
    }

    /** Returns the digests of the passwords that apply to an IPv4 address. They are as secret as the passwords. */
    public Set<String> passwords(InetAddress client) {
        return entries.stream()
                .filter(entry -> entry.clients.contains(client))
                .flatMap(entry -> entry.options.password().stream())
                .collect(Collectors.toSet());
    }

    /** Returns a request that mfsmaster admits to the root directory; empty if no export has that directory. */
    public Optional<Request> requestForRoot(int version) {
        return entries.stream()
                .filter(entry -> entry.directory.isEmpty())
                .map(entry -> new Request(entry.clients.anyAddress(), version, "/", entry.options.password()))
                .filter(request -> rightsOf(request) != Rights.REFUSED)
                .findFirst();
    }

    /** Returns a request for each export under which a mount may write. Its directory may not exist. */
    public List<Request> requestsForWriting(int version) {
        return entries.stream()
                .filter(entry -> !entry.directory.equals(TRASH))
                .map(entry -> new Request(
                        entry.clients.anyAddress(),
                        version,
                        entry.directory.isEmpty() ? "/" : entry.directory,
                        entry.options.password()))
                .filter(request -> rightsOf(request) == Rights.WRITABLE)
                .toList();
    }

    /** Returns the rights that a mount gets when it registers. */
    public Rights rightsOf(Request request) {
        String mounted = normalize(request.directory());
        return entries.stream()
                .filter(entry -> entry.appliesTo(request, mounted))
                .reduce((chosen, next) -> next.replaces(chosen) ? next : chosen)
                .map(entry -> entry.options.rights())
                .orElse(Rights.REFUSED);
    }
}
