package org.mfsha.agent.hooks;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Simulates a node that has a hot standby and connected clients. Counts how often the {@code leader start} hooks have
 * finished.
 */
public final class HealthyHookContext implements HookService.HookContext {
    final AtomicInteger starts = new AtomicInteger();

    @Override
    public boolean hasHotStandby() {
        return true;
    }

    @Override
    public Optional<Boolean> isSynchronous() {
        return Optional.empty();
    }

    @Override
    public boolean hasClients() {
        return true;
    }

    @Override
    public void onStartHooksFinished() {
        starts.incrementAndGet();
    }
}
