package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.placement.PlacementSettings;
import org.mfsha.moosefs.placement.Site;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.StorageClasses;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.installation.ConfigStore;

/** Reads a {@link Site} from the serving mfsmaster, and from the configuration that is in effect. Not thread-safe. */
final class SiteReader {
    private static final Logger LOG = System.getLogger(SiteReader.class.getName());

    /** mfsmaster's work for the storage classes grows with its chunkservers, and so does the time between requests. */
    private static final long CLASSES_AGE_NANOS_PER_CHUNKSERVER =
            Duration.ofMillis(20).toNanos();

    private final ConfigStore configs;
    private final UnaryOperator<String> hostName;
    private Map<SettingsFile, String> texts = Map.of();
    private PlacementSettings settings = PlacementSettings.DEFAULT;
    private Optional<StorageClasses> classes = Optional.empty();
    private long classesReadAt;

    SiteReader(ConfigStore configs, UnaryOperator<String> hostName) {
        this.configs = configs;
        this.hostName = hostName;
    }

    /**
     * Completes a list that has just been read.
     *
     * @param registered whether the registration has ended. Until then, nothing depends on the storage classes
     */
    Site read(MasterProbe master, ChunkserverList list, boolean registered) throws IOException {
        SharedConfig config = configs.current();
        if (!config.texts().equals(texts)) {
            texts = config.texts();
            settings = PlacementSettings.parse(config.text(SettingsFile.MASTER), config.text(SettingsFile.TOPOLOGY));
        }
        var site = new Site(master.version(), list, master.chunkProgress(), Optional.empty(), settings, hostName);
        long now = BootClock.nanos();
        if (!registered || !site.needsClasses()) {
            classes = Optional.empty();
        } else if (classes.isEmpty()
                || site.chunks().endangeredChunks() > 0
                || now - classesReadAt
                        > CLASSES_AGE_NANOS_PER_CHUNKSERVER * list.servers().size()) {
            classesReadAt = now;
            classes = readClasses(master);
        }
        return site.with(classes);
    }

    /** A failure must not delay the chunk jobs. Without the classes, every answer assumes the worst. */
    private static Optional<StorageClasses> readClasses(MasterProbe master) {
        try {
            return master.storageClasses();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> "could not ask mfsmaster for its storage classes: " + e.getMessage());
            return Optional.empty();
        }
    }
}
