package org.mfsha.agent.monitoring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.ConfigurationCheck;
import org.mfsha.node.checks.EmergencySavesCheck;
import org.mfsha.node.checks.MasterConfigCheck;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigProblem;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemSource;

/** Checks this host's configuration files, and the directories that they name. Thread-safe. */
public final class ConfigFileChecks implements ProblemSource {
    private static final long CACHE_NANOS = Duration.ofMinutes(1).toNanos();

    private final Supplier<Config> currentConfig;
    private final Supplier<List<ConfigProblem>> warnings;
    private final Supplier<Check> emergencySaves;

    /**
     * Caches a result for one minute, or until the configuration or its file changes. The problems are requested every
     * second, and the checked directories can be very large.
     */
    private final class CachingSupplier<T> implements Supplier<T> {
        private record Input(Config config, long fileModifiedMillis) {}

        private final Function<Config, T> source;
        private Optional<Input> input = Optional.empty();
        private Optional<T> cached = Optional.empty();
        private long atNanos;

        CachingSupplier(Function<Config, T> source) {
            this.source = source;
        }

        @Override
        public synchronized T get() {
            long now = System.nanoTime();
            Config config = currentConfig.get();
            var current = Optional.of(
                    new Input(config, config.source().file().toFile().lastModified()));
            if (!input.equals(current) || now - atNanos >= CACHE_NANOS) {
                cached = Optional.of(source.apply(config));
                input = current;
                atNanos = now;
            }
            return cached.orElseThrow();
        }
    }

    /** @param root the root directory of the host's file system */
    public ConfigFileChecks(Supplier<Config> currentConfig, Path root) {
        this.currentConfig = currentConfig;
        this.warnings = new CachingSupplier<>(config -> new ConfigReader().recheck(config));
        this.emergencySaves = new CachingSupplier<>(
                config -> EmergencySavesCheck.of(root, config.master().cfg()));
    }

    @Override
    public List<Problem> problems() {
        Config config = currentConfig.get();
        List<Problem> problems = new ArrayList<>();
        warnings.get().forEach(warning -> problems.add(ConfigurationCheck.finding(warning)));
        if (config.cluster().self().kind().hasReplica()) {
            problems.addAll(MasterConfigCheck.of(
                            config.master(), config.cluster().self().masterAddress())
                    .findings());
            problems.addAll(emergencySaves.get().findings());
        }
        return problems;
    }
}
