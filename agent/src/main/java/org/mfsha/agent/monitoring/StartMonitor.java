package org.mfsha.agent.monitoring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.node.checks.StartCheck;
import org.mfsha.node.config.ConfigException;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemSource;

/** Reports the results of {@link StartCheck} as problems, while the agent still runs. Thread-safe. */
public final class StartMonitor implements ProblemSource {
    /** Long, because the check runs several programs. */
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final Duration INTERVAL_AFTER_FAILURE = Duration.ofSeconds(5);

    private final Path configFile;
    private volatile boolean failedBefore;
    private volatile List<Problem> problems = List.of();

    /** Creates a monitor that reads the given {@code mfsha.cfg} for each check, as the next start would. */
    public StartMonitor(Path configFile) {
        this.configFile = configFile;
    }

    /** Repeats the check until the latch is released. */
    public void run(CountDownLatch stop) throws InterruptedException {
        while (!stop.await((failedBefore ? INTERVAL_AFTER_FAILURE : INTERVAL).toMillis(), TimeUnit.MILLISECONDS)) {
            check();
        }
    }

    /** Reports only a repeated failure, because a program can be missing while its package is being upgraded. */
    void check() {
        List<String> blockers;
        try {
            blockers = StartCheck.blockers(new ConfigReader().read(configFile));
        } catch (ConfigException _) {
            return; // An invalid file is reported as config-error. The last result remains until it is corrected.
        }
        problems = failedBefore ? blockers.stream().map(StartMonitor::problem).toList() : List.of();
        failedBefore = !blockers.isEmpty();
    }

    private static Problem problem(String blocker) {
        return ProblemId.START_BLOCKED.local(
                "the next start of the agent would fail: " + blocker,
                "correct this before you restart that agent or its host");
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}
