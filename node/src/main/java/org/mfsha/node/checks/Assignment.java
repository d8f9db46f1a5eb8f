package org.mfsha.node.checks;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * A configuration file that gives an address to this host. Immutable.
 *
 * @param lines the numbers, from 1, of the lines that assign the address
 * @param isOnlyMention whether no other line has the address
 * @param generator the program that would undo an edit of the file, if there is one
 */
public record Assignment(
        AddressSyntax syntax, Path file, List<Integer> lines, boolean isOnlyMention, Optional<Generator> generator) {
    /** Editors and package managers leave such copies, which no program reads. */
    private static final Pattern BACKUP =
            Pattern.compile("\\..*|.*(~|\\.(orig|rej|rpmnew|rpmsave|dpkg-[a-z]+))|ifcfg-.*\\.bak");

    /** Copies the list. */
    public Assignment {
        lines = List.copyOf(lines);
    }

    /**
     * Returns the files that assign the address at boot. A file can be listed once for each syntax.
     *
     * @param root the file system root, {@code /} except in tests
     */
    public static List<Assignment> atBoot(Path root, Inet4Address address) throws IOException {
        List<Assignment> found = new ArrayList<>();
        for (AddressSyntax syntax : AddressSyntax.values()) {
            if (!syntax.isFailoverManager()) {
                found.addAll(find(root, syntax, List.of(), address));
            }
        }
        return found;
    }

    /** Searches the usual files of a syntax, the given further files, and all that they include. */
    static List<Assignment> find(Path root, AddressSyntax syntax, List<Path> further, Inet4Address address)
            throws IOException {
        Deque<Path> pending = new ArrayDeque<>(further);
        for (String glob : syntax.files()) {
            pending.addAll(expand(root, glob));
        }
        Pattern mention = Pattern.compile(AddressSyntax.whole(address));
        List<Assignment> found = new ArrayList<>();
        Set<Path> seen = new HashSet<>();
        while (!pending.isEmpty()) {
            Path file = pending.remove();
            if (!Files.isRegularFile(file) || !seen.add(file.toRealPath())) {
                continue;
            }
            List<String> lines = read(file);
            for (String glob : lines.stream()
                    .flatMap(line -> syntax.includedBy(line).stream())
                    .toList()) {
                pending.addAll(expand(glob.startsWith("/") ? root : requireNonNull(file.getParent()), glob));
            }
            List<Integer> numbers = syntax.assigningLines(lines, address);
            if (!numbers.isEmpty()) {
                boolean isOnlyMention =
                        lines.stream().filter(mention.asPredicate()).count() == numbers.size();
                found.add(new Assignment(syntax, file, numbers, isOnlyMention, Generator.of(root, file, lines)));
            }
        }
        return found;
    }

    /** Returns the lines of a file as sed counts them, without a byte order mark. */
    static List<String> read(Path file) throws IOException {
        byte[] content = BoundedInput.read(file, HostMounts.MAX_FILE_BYTES);
        String text = new String(content, StandardCharsets.UTF_8).replaceFirst("^\uFEFF", "");
        return List.of(text.split("\r?\n", 0));
    }

    /** Returns the paths below a directory that match a glob pattern, sorted, and without backup copies. */
    static List<Path> expand(Path directory, String glob) throws IOException {
        List<Path> paths = List.of(directory);
        for (String name : glob.split("/", 0)) {
            List<Path> next = new ArrayList<>();
            for (Path parent : paths) {
                next.addAll(name.matches("\\.{0,2}") ? List.of(parent.resolve(name)) : list(parent, name));
            }
            paths = next;
        }
        return paths.stream().sorted().toList();
    }

    private static List<Path> list(Path directory, String glob) throws IOException {
        List<Path> matches = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
                entries.forEach(matches::add);
            } catch (PatternSyntaxException e) {
                throw new IOException("a configuration includes the invalid pattern " + glob + " in " + directory, e);
            }
        }
        matches.removeIf(path -> BACKUP.matcher(path.getFileName().toString()).matches());
        return matches;
    }
}
