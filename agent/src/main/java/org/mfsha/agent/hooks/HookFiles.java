package org.mfsha.agent.hooks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.ProtectedPaths;

/**
 * Finds the hooks under one directory, at paths of the form {@code TYPE/NAME}. The directory is scanned on every call.
 * As with run-parts(8), a name consists of letters, digits, dashes and underscores, other files are ignored, and hooks
 * run in name order. Thread-safe.
 *
 * <p>Hooks run as root, so permission to modify one is equivalent to root access. A file or directory that other users
 * can modify is rejected.
 */
final class HookFiles {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]+");

    private final Path root;

    HookFiles(Path root) {
        this.root = root;
    }

    /**
     * The hooks found for one type.
     *
     * @param hooks the hooks that may run, in order
     * @param problems the reasons why other files were rejected
     */
    record ScanResult(List<Path> hooks, List<Problem> problems) {
        ScanResult {
            hooks = List.copyOf(hooks);
            problems = problems.stream().distinct().toList();
        }
    }

    ScanResult scan(HookType type) {
        Path directory = root.resolve(type.directory());
        if (!Files.exists(directory)) {
            return new ScanResult(List.of(), List.of());
        }
        List<Path> hooks = new ArrayList<>();
        List<Problem> problems = new ArrayList<>();
        try {
            problems.addAll(permissionProblems(root));
            problems.addAll(permissionProblems(directory));
            boolean safe = problems.isEmpty();
            for (Path file : listEntries(directory, Files::isRegularFile)) {
                List<Problem> fileProblems = new ArrayList<>(permissionProblems(file));
                if (!Files.isExecutable(file)) {
                    fileProblems.add(ProblemId.HOOK_FAILED.local(
                            "hook " + file + " is not executable",
                            "run chmod 755 on it, or add a dot to its name to disable it"));
                }
                problems.addAll(fileProblems);
                if (safe && fileProblems.isEmpty()) {
                    hooks.add(file);
                }
            }
        } catch (IOException e) {
            problems.add(unreadable(directory, e));
        }
        return new ScanResult(hooks, problems);
    }

    /** Returns the problems with the files and directories of all hook types. */
    List<Problem> problems() {
        Stream<Problem> perType = Stream.of(HookType.values())
                .flatMap(type -> scan(type).problems().stream())
                .distinct();
        return Stream.concat(perType, unknownDirectories().stream()).toList();
    }

    /**
     * Reports directories that match no hook type, because hooks in a misspelled directory would silently never run.
     */
    private List<Problem> unknownDirectories() {
        List<String> names =
                Stream.of(HookType.values()).map(HookType::directory).distinct().toList();
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        try {
            return listEntries(root, Files::isDirectory).stream()
                    .filter(directory -> !names.contains(directory.getFileName().toString()))
                    .map(directory -> ProblemId.HOOK_FAILED.local(
                            "unknown hook directory " + directory, "rename it to one of " + String.join(", ", names)))
                    .toList();
        } catch (IOException e) {
            return List.of(unreadable(root, e));
        }
    }

    private static List<Path> listEntries(Path directory, Predicate<Path> filter) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry ->
                            NAME.matcher(entry.getFileName().toString()).matches())
                    .filter(filter)
                    .sorted()
                    .toList();
        }
    }

    private static Problem unreadable(Path directory, IOException cause) {
        return ProblemId.HOOK_FAILED.local(
                "could not read hook directory " + directory, cause.toString(), "make it readable for root");
    }

    /** Hooks run as root, so no other user may be able to replace one, its parents, or the target of a link. */
    private static List<Problem> permissionProblems(Path path) throws IOException {
        return ProtectedPaths.weakness(path)
                .map(weakness -> ProblemId.HOOK_FAILED.local(
                        "hooks are ignored because " + weakness, "run chown root and chmod go-w on it"))
                .stream()
                .toList();
    }
}
