package org.mfsha.node.checks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.installation.ConfigStore;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.storage.DataFormat;
import org.mfsha.node.storage.ElectionSettings;
import org.mfsha.node.storage.ElectionSettingsFile;
import org.mfsha.node.storage.IncarnationNumber;
import org.mfsha.node.storage.Maintenance;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.VersionFiles;
import org.mfsha.node.storage.VoterStateFile;
import org.mfsha.node.workers.Failures;

/**
 * Finds the conditions that would keep the agent, or its mfsmaster, from starting with a valid configuration file. It
 * calls the code that the start uses, so a step that is added to the start and can fail belongs here too. It changes no
 * state, and may run while an agent does.
 */
public final class StartCheck {
    private final Config config;
    private final Path dataPath;
    private final List<String> blockers = new ArrayList<>();

    private interface Step {
        void run() throws IOException, KeyException;
    }

    private StartCheck(Config config) {
        this.config = config;
        this.dataPath = config.local().dataPath();
    }

    /** Returns a message for each condition. Runs programs, and can block on the disk or on a directory service. */
    public static List<String> blockers(Config config) {
        var check = new StartCheck(config);
        check.attempt(() -> DataFormat.requireReadableNode(check.dataPath));
        if (!check.blockers.isEmpty()) {
            return List.copyOf(check.blockers); // The other steps would take the files of a newer format for damage.
        }
        check.checkNode();
        if (config.cluster().self().kind().hasReplica()) {
            check.checkCandidate();
        }
        return List.copyOf(check.blockers);
    }

    private void checkNode() {
        attempt(() -> KeyFile.read(config.local().keyFile()));
        if (Files.exists(dataPath)) { // Otherwise the agent creates it.
            attempt(() -> ResourceProbes.createFiles(dataPath, 1));
        }
        attempt(() -> IncarnationNumber.last(dataPath));
        attempt(this::checkVoter);
        attempt(() -> VersionFiles.check(dataPath));
    }

    private void checkVoter() throws IOException {
        VoterState state = VoterStateFile.in(dataPath).preview(dataPath);
        var settings = new ElectionSettings(
                config.cluster().voters().stream().map(Node::name).toList(), config.value(Key.LEASE_MILLIS));
        ElectionSettings before = ElectionSettingsFile.in(dataPath).load().orElse(settings);
        settings.requireSafeChange(before, state, config.cluster().isExternal());
    }

    private void checkCandidate() {
        KernelCheck.ofThisHost().findings().forEach(finding -> blockers.add(finding.text()));
        attempt(() -> MasterProgram.version(config.master().program()));
        attempt(() -> ConfigStore.check(config.master().cfg(), dataPath));
        attempt(() -> RejectedEntries.in(dataPath));
        attempt(() -> Maintenance.in(dataPath, config.cluster().self().name()));
    }

    private void attempt(Step step) {
        try {
            step.run();
        } catch (IOException | KeyException e) {
            blockers.add(Failures.message(e));
        }
    }
}
