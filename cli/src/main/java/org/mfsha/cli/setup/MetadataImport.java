package org.mfsha.cli.setup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.checks.BootEdit;
import org.mfsha.node.config.Config;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;

/** Grants the {@link ImportPermit} for {@code mfsha init --import}. */
public final class MetadataImport {
    private MetadataImport() {}

    /** Permits the import even if the metadata is marked as outdated, and ends the wait for a stopped mfsmaster. */
    public static void force(Config config) throws IOException {
        var installation = new OutdatedInstallation(config.master().dataPath());
        installation.restoreNames();
        installation.release();
        ImportPermit.of(config).grant();
        if (MasterProcess.find(config.master().dataPath()).isEmpty()) {
            PendingAdoption.of(config).delete();
        }
    }

    /**
     * Returns the warning that the operator must confirm before {@link #force}, if there is one.
     *
     * @throws IOException if the node cannot import metadata at all
     */
    public static Optional<String> warning(Config config) throws IOException {
        ImportPermit permit = ImportPermit.of(config);
        if (HostSetup.hasHadLeader(permit.dataPath())) {
            throw new IOException("this cluster has already had a leader, so it cannot import metadata");
        }
        if (!config.cluster().self().kind().hasReplica()) {
            throw new IOException("a witness cannot import metadata: run this command on a candidate");
        }
        Optional<String> edit = PendingAdoption.of(config).exists() ? BootEdit.required(config) : Optional.empty();
        return warning(edit, permit);
    }

    /** Combines the warnings, because one confirmation accepts all risks. The loss of data comes last. */
    static Optional<String> warning(Optional<String> bootEdit, ImportPermit permit) {
        List<String> warnings = new ArrayList<>();
        bootEdit.ifPresent(text -> warnings.add("The network is not ready for a takeover. " + text));
        if (permit.isOutdated()) {
            warnings.add("The metadata in " + permit.installation() + " is OUTDATED: a cluster has served since it"
                    + " was written. If you import it, all changes of that cluster are LOST.");
        }
        return warnings.isEmpty() ? Optional.empty() : Optional.of(String.join("\n", warnings));
    }
}
