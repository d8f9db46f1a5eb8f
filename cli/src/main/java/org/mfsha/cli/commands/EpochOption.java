package org.mfsha.cli.commands;

import java.io.IOException;
import java.util.Optional;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Timeline;
import picocli.CommandLine.Option;

/** Provides the option that selects one of the histories in an archive. */
@SuppressWarnings("OptionalUsedAsFieldOrParameterType") // picocli leaves the Optional empty if the option is absent
final class EpochOption {
    @Option(
            names = "--epoch",
            paramLabel = "EPOCH",
            description = "use the history that ends with this epoch, including all entries written by its "
                    + "leader, even those lost in a takeover (default: the latest epoch)")
    private Optional<Long> epoch = Optional.empty();

    /** Returns the selected history. */
    Timeline timelineOf(Catalogue catalogue) throws IOException {
        return catalogue.timelineEndingAt(epoch);
    }
}
