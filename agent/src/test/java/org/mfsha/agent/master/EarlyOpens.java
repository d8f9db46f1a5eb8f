package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation;
import org.mfsha.moosefs.takeover.TakeoverEntries;
import org.mfsha.moosefs.takeover.ids.LostTail;

/** Collects the opens that were answered early, and verifies that every possible takeover keeps their files open. */
final class EarlyOpens {
    static final String VIOLATION = "loses open files";

    /** The arguments of ACQUIRE, by the version at which the changelog of the next leader may end. */
    private final Map<Long, Set<String>> required = new HashMap<>();

    /** Adds an open that was answered while the entries from one version up to another were unacknowledged. */
    void add(int session, int inode, long acknowledged, long end) {
        for (long version = acknowledged; version <= end; version++) {
            required.computeIfAbsent(version, _ -> new HashSet<>()).add("(" + session + "," + inode + ")");
        }
    }

    /** Returns the number of takeovers that had to presume an open. */
    int verify(InterposedMaster master) throws IOException {
        int presuming = 0;
        long now = Instant.now().getEpochSecond();
        Set<String> open = new HashSet<>();
        try (var takeover = TakeoverEntries.from(master.checkpoint(), now)) {
            for (ChangelogEntry entry : master.entriesFrom(takeover.nextVersion())) {
                takeover.accept(entry);
                arguments(entry, ChangelogOperation.ACQUIRE).ifPresent(open::add);
                arguments(entry, ChangelogOperation.RELEASE).ifPresent(open::remove);
                Set<String> missing = new HashSet<>(required.getOrDefault(takeover.nextVersion(), Set.of()));
                missing.removeAll(open);
                if (!missing.isEmpty()) {
                    presuming++;
                    takeover.plan(takeover.nextVersion(), now, LostTail.UNACKNOWLEDGED)
                            .entries()
                            .forEach(added ->
                                    arguments(added, ChangelogOperation.ACQUIRE).ifPresent(missing::remove));
                    assertThat(missing)
                            .as("a takeover after %s %s", entry, VIOLATION)
                            .isEmpty();
                }
            }
        }
        return presuming;
    }

    private static Optional<String> arguments(ChangelogEntry entry, ChangelogOperation operation) {
        return entry.operation()
                .filter(operation::equals)
                .map(_ -> entry.text().substring(entry.text().indexOf('(')));
    }
}
