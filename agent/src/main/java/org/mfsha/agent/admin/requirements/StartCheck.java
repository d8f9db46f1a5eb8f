package org.mfsha.agent.admin.requirements;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.agent.admin.doctor.KernelCheck;
import org.mfsha.agent.admin.operations.Maintenance;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Key;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.crypto.KeyException;
import org.mfsha.agent.crypto.KeyFile;
import org.mfsha.agent.master.ConfigStore;
import org.mfsha.agent.master.MasterProgram;
import org.mfsha.agent.storage.ElectionSettings;
import org.mfsha.agent.storage.ElectionSettingsFile;
import org.mfsha.agent.storage.IncarnationNumber;
import org.mfsha.agent.storage.RejectedEntries;
import org.mfsha.agent.storage.VersionFiles;
import org.mfsha.agent.storage.VoterStateFile;
import org.mfsha.agent.workers.Failures;
import org.mfsha.core.protocol.Action.VoterState;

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
