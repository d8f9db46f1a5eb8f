package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Boots a client that has a real mfsmount and no mfsha, before its master serves. */
@RequiresLab
@Timeout(600)
class ClientBootLabTest {
    private static final Path UNIT =
            Path.of(System.getProperty("mfsha.root"), "packaging/systemd/mfsmaster-online.service");

    private static final String PREPARE = """
            echo '127.0.0.1 localhost mfsmaster' >/etc/hosts
            cd /usr/share/doc/moosefs-master/examples; cp mfsmaster.cfg mfsexports.cfg /etc/mfs/
            install -o mfs -g mfs /var/lib/mfs/metadata.mfs.empty /var/lib/mfs/metadata.mfs
            mkdir /mnt/mfs
            echo 'mfsmount /mnt/mfs fuse _netdev,nofail,x-systemd.requires=mfsmaster-online.service 0 0' >/etc/fstab
            cat >/etc/systemd/system/app.service <<END
            [Unit]
            RequiresMountsFor=/mnt/mfs
            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStart=mkdir /mnt/mfs/started
            [Install]
            WantedBy=multi-user.target
            END
            systemctl enable --no-reload app
            """;

    /** Makes the service fail unless it gets a lock, which it then keeps. */
    private static final String LOCKING_SERVICE = """
            sed -i 's|^ExecStart=.*|ExecStart=sh -c "exec 3<>/mnt/mfs/lock; flock -n 3 \\|\\| exit; sleep 1d \\&"|' \\
                /etc/systemd/system/app.service
            systemctl daemon-reload
            """;

    @Test
    void serviceWaitsUntilTheMasterServes(@TempDir Path directory) throws Exception {
        try (Machine client = Machine.boot(directory)) {
            Files.copy(UNIT, client.file("/etc/systemd/system/" + UNIT.getFileName()));
            client.run("sh", "-ec", PREPARE);
            client.attempt("systemctl", "reboot"); // The shutdown may kill the command.
            client.bootAfterShutdown();

            // A second process of the wait shows that its first attempt has failed.
            Set<String> pauses = new HashSet<>();
            Await.until("the wait to repeat, or the service to fail", Hosts.TIMEOUT, () -> {
                pauses.addAll(
                        client.attempt("pgrep", "-x", "sleep").output().lines().toList());
                return pauses.size() > 1 || state(client).matches("active|failed");
            });
            assertThat(state(client)).as(client.run("journalctl", "--unit=app")).isEqualTo("inactive");

            client.run("systemctl", "start", "moosefs-master");
            Await.until(
                    "the service to start", Hosts.TIMEOUT, () -> state(client).matches("active|failed"));

            assertThat(state(client)).isEqualTo("active");
            assertThat(client.run("sh", "-ec", "mkdir /mnt/check; mfsmount /mnt/check >/dev/null 2>&1; ls /mnt/check"))
                    .isEqualTo("started");
        }
    }

    @Test
    void packageReleasesTheLockFromBeforeAPowerFailureBeforeTheServiceStarts(@TempDir Path directory) throws Exception {
        Path root = Path.of(System.getProperty("mfsha.root"));
        Path built = root.resolve(
                Commands.run(root.resolve("packaging/client/build").toString()).strip());
        try (Machine client = Machine.boot(directory)) {
            Files.copy(built, client.file("/root/client.deb"));
            client.run("dpkg", "--install", "/root/client.deb");
            client.run("sh", "-ec", PREPARE + LOCKING_SERVICE);
            client.run("systemctl", "start", "moosefs-master", "app");
            Await.until(
                    "the record of the mount",
                    Hosts.TIMEOUT,
                    () -> !client.run("ls", "/var/lib/mfsha-client").isBlank());
            client.run("systemctl", "stop", "moosefs-master"); // It stands for a master on another host.
            client.kill();
            client.bootAfterShutdown();

            client.run("systemctl", "start", "moosefs-master");
            Await.until(
                    "the service to start", Hosts.TIMEOUT, () -> state(client).matches("active|failed"));

            assertThat(state(client))
                    .as(client.run("journalctl", "--unit=mfsmaster-online"))
                    .isEqualTo("active");
        }
    }

    private static String state(Machine client) throws IOException, InterruptedException {
        return client.run("systemctl", "show", "--value", "--property=ActiveState", "app");
    }
}
