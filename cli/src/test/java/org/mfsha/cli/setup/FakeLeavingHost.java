package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.node.config.Config;

/**
 * Models systemd and the network of a leaving leader that has a MooseFS mount in its fstab. It fails the test if
 * systemd is reloaded while no master serves, or if a second master starts. Not thread-safe.
 */
final class FakeLeavingHost implements LeavingHost {
    private static final String UNIT = "moosefs-master";

    /** Ends the command like a signal, without running its handlers of errors. */
    static final class Interruption extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    final List<String> steps = new ArrayList<>();
    int interruptedStep = -1;
    String interruptedName = "";
    boolean agentRuns = true;
    boolean agentServes = true;
    boolean agentEnabled = true;
    boolean masterEnabled;
    boolean masked;
    boolean loadedAsMasked;
    boolean hasAddress = true;
    boolean otherHostHasAddress;
    boolean otherHostServes;
    boolean startFails;
    Optional<String> masterUnit = Optional.empty();

    private final Path file;
    private final Config config;

    FakeLeavingHost(Path file, Config config) {
        this.file = file;
        this.config = config;
    }

    private void step(String name) {
        steps.add(name);
        if (steps.size() - 1 == interruptedStep || (!interruptedName.isEmpty() && name.startsWith(interruptedName))) {
            throw new Interruption();
        }
    }

    /** Starts what is enabled. The agent serves again, because the other nodes cannot take over. */
    void reboot() {
        loadedAsMasked = masked;
        agentRuns = agentEnabled && Files.exists(file);
        agentServes = agentRuns;
        hasAddress = agentServes;
        masterUnit = Optional.empty();
        if (masterEnabled && !masked) {
            startMaster(UNIT);
        }
    }

    /** Applies the conditions of packaging/systemd/moosefs-master.conf. */
    private void startMaster(String unit) {
        boolean blocked = agentEnabled || Files.exists(config.local().dataPath().resolve("replicas"));
        if (!startFails && !blocked && Files.exists(config.master().dataPath().resolve("metadata.mfs"))) {
            assertThat(agentRuns)
                    .as("the agent runs beside the plain mfsmaster")
                    .isFalse();
            assertThat(masterUnit.orElse(unit)).as("the unit that already runs").isEqualTo(unit);
            masterUnit = Optional.of(unit);
        }
    }

    @Override
    public String run(String... command) {
        String line = String.join(" ", command);
        step(line);
        if (line.matches("systemctl (enable|disable|mask|unmask|daemon-reload).*") && !line.contains("--no-reload")) {
            assertThat(agentServes).as("a master serves during `%s`", line).isTrue();
            loadedAsMasked = masked && !command[1].equals("unmask");
        }
        String unit = command[command.length - 1];
        switch (command[0].equals("systemctl") ? command[1] : command[0]) {
            case "show" -> {
                if (line.contains("LoadState")) {
                    return loadedAsMasked ? "masked" : "loaded";
                }
                return masterUnit.equals(Optional.of(unit)) ? "active" : "inactive";
            }
            case "stop" -> {
                hasAddress &= !agentRuns;
                agentRuns = false;
                agentServes = false;
            }
            case "disable" -> agentEnabled = false;
            case "enable" -> masterEnabled = true;
            case "unmask" -> masked = false;
            case "start" -> {
                assertThat(loadedAsMasked).as("the unit is masked").isFalse();
                startMaster(unit);
            }
            case "systemd-run" -> startMaster(line.replaceFirst(".* --unit=(\\S+) .*", "$1"));
            case "ip" -> {
                assertThat(otherHostHasAddress)
                        .as("another host has the address")
                        .isFalse();
                hasAddress = true;
            }
            default -> throw new AssertionError("unexpected command: " + line);
        }
        return "";
    }

    @Override
    public boolean hasSystemd() {
        return true;
    }

    @Override
    public boolean hasMasterUnit() {
        return true;
    }

    @Override
    public boolean isMasterRunning() {
        step("look for mfsmaster");
        return masterUnit.isPresent();
    }

    @Override
    public boolean isMasterListening() {
        step("look for the listener");
        return masterUnit.isPresent();
    }

    @Override
    public boolean isServedElsewhere() {
        step("connect");
        return otherHostServes;
    }

    @Override
    public Optional<String> otherOwnerOfVirtualIp() {
        step("probe");
        return otherHostHasAddress ? Optional.of("02:00:00:00:00:07") : Optional.empty();
    }

    @Override
    public void rememberConnections() {
        step("list the connections");
    }

    @Override
    public void cleanUpAfterAgent(boolean keepAddress) {
        step("clean up");
        hasAddress &= keepAddress;
    }

    @Override
    public void announce() {
        step("announce");
    }
}
