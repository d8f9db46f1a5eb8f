package org.mfsha.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Creates a lab, and removes it again if a step fails or the process is terminated. The first step creates the lab's
 * directory, which reserves the name.
 */
final class LabCreator {
    private static final Duration ROLLBACK_TIMEOUT = Duration.ofSeconds(30);

    /** If this system property is true, as it is in tests, no lab outlives the JVM that has created it. */
    private static final String TEMPORARY_PROPERTY = "mfsha.test.temporaryLabs";

    private final LabSpec spec;

    LabCreator(LabSpec spec) {
        this.spec = spec;
    }

    /** Creates the lab and applies {@code initializer}. A failure of the initializer also causes a rollback. */
    Lab create(Lab.Preparation initializer) throws IOException, InterruptedException {
        spec.validate();
        if (!spec.bare() && !Files.isExecutable(spec.agentProgram())) {
            throw new LabException(
                    spec.agentProgram() + " is missing or not executable; run `make build` or use a bare lab");
        }
        Thread hook = rollbackHook(Thread.currentThread());
        Runtime.getRuntime().addShutdownHook(hook); // Fails during a shutdown, before anything is created.
        boolean incomplete = false;
        try {
            reserveName();
            incomplete = true;
            Lab lab = build();
            initializer.apply(lab);
            if (Boolean.getBoolean(TEMPORARY_PROPERTY)) {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> removeIfPresent(lab)));
            }
            incomplete = false;
            return lab;
        } finally {
            if (incomplete) {
                new Teardown(spec.home(), spec.name()).run();
            }
            removeHook(hook);
        }
    }

    private void removeIfPresent(Lab lab) {
        try {
            if (Files.exists(spec.directory())) {
                lab.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("could not remove the lab " + spec.name(), e);
        }
    }

    private void reserveName() throws IOException {
        List<NetworkNamespace> leftovers = NetworkNamespace.startingWith(LabNames.namespacePrefix(spec.name()));
        if (!leftovers.isEmpty() || Files.exists(spec.directory())) {
            throw new LabException("lab \"" + spec.name()
                    + "\" already exists or was not completely removed; remove it with `bin/lab down --name "
                    + spec.name() + "`");
        }
        Files.createDirectories(spec.home());
        Files.createDirectory(spec.directory()); // Fails if another process creates it concurrently.
    }

    private Lab build() throws IOException, InterruptedException {
        spec.save();
        if (!spec.bare()) {
            Commands.run(
                    spec.agentProgram().toString(),
                    "keygen",
                    spec.directory().resolve(HostFiles.KEY).toString());
        }
        HostFiles files = new HostFiles(spec);
        LabNetwork network = new LabNetwork(spec.name());
        network.create();
        Lab lab = new Lab(spec);
        for (Host host : lab.hosts()) {
            files.write(host);
            network.attachNew(host);
        }
        return lab;
    }

    /**
     * Returns a shutdown hook (Ctrl-C) that interrupts the creating thread and waits until that thread has rolled back.
     */
    private static Thread rollbackHook(Thread creator) {
        return new Thread(() -> {
            creator.interrupt();
            try {
                creator.join(ROLLBACK_TIMEOUT);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        });
    }

    private static void removeHook(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            System.getLogger(LabCreator.class.getName())
                    .log(
                            System.Logger.Level.DEBUG,
                            "the JVM began to shut down while a lab was being created",
                            shuttingDown);
        }
    }
}
