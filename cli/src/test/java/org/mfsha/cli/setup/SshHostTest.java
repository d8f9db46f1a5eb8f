package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the login of {@code mfsha init}, with scripts in place of ssh, sudo and the other host's mfsha. */
final class SshHostTest {
    /** The script for mfsha reports its user as its version, which ends the session. */
    private static final String REACHED_AS_ROOT = "mfsha root is installed";

    @TempDir
    private Path directory;

    @BeforeEach
    void writeScripts() throws IOException {
        script("ssh", """
                cd "${0%/*}" && echo "$@" >arguments
                shift $(($# - 2))
                LOGIN=${1%@*} PATH=$PWD:$PATH exec sh -c "$2"
                """);
        script("sudo", """
                [ "$1 $2" = "-S -p" ] || exit 1
                until [ "$LOGIN" = trusted ] || [ "$password" = secret ]; do
                    printf %s "$3" >&2
                    read -r password || exit 1
                done
                shift 3
                LOGIN=root exec "$@"
                """);
        script("mfsha", "echo " + SetupSession.PREFIX + "$LOGIN\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"root", "trusted"})
    void becomesRootWithoutAskingIfNoPasswordIsNeeded(String user) {
        assertThatThrownBy(() -> check(user)).hasMessageContaining(REACHED_AS_ROOT);
    }

    @Test
    void asksForThePasswordUntilSudoAcceptsItAndKeepsItOutOfTheArguments() {
        assertThatThrownBy(() -> check("admin", "wrong", "secret")).hasMessageContaining(REACHED_AS_ROOT);
        assertThat(directory.resolve("arguments"))
                .content()
                .contains("admin@m2")
                .doesNotContain("secret");
    }

    @Test
    void failsIfThePasswordCannotBeRead() {
        assertThatThrownBy(() -> check("admin")).hasMessageContaining("sudo needs the password of admin@m2");
    }

    @Test
    void showsTheRefusalOfSudo() throws IOException {
        script("sudo", "printf 'admin is not in the sudoers file.\\033\\n' >&2; exit 1\n");

        assertThatThrownBy(() -> check("admin")).hasMessageContaining("admin is not in the sudoers file.?");
    }

    @Test
    void showsThatSudoIsMissing() throws IOException {
        script("ssh", "shift $(($# - 1)); PATH=/nonexistent exec /bin/sh -c \"$1\"\n");

        assertThatThrownBy(() -> check("admin"))
                .hasMessageFindingMatch("sudo: .*not found")
                .hasMessageNotContaining("mfsha is not installed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin@m2 w1", "admin@m2.example.org", "admin@10.77.0.12 admin@10.77.0.13"})
    void userInPlaceOfTheNameOfANodeIsRefused(String hosts) {
        assertThatThrownBy(() -> ClusterSetup.requireNodeNames(List.of(hosts.split(" ", -1))))
                .hasMessageContaining("--ssh-user admin");
    }

    @Test
    void namesWithAddressesAreAccepted() throws SetupException {
        ClusterSetup.requireNodeNames(List.of("m2", "m3@10.77.0.13", "m4@m4-storage", "m5@fd00::5", "w1.example.org"));
    }

    private void check(String user, String... passwords) throws Exception {
        var answers = new ArrayDeque<>(List.of(passwords));
        var login = new SshHost.Login(
                directory.resolve("ssh").toString(),
                user,
                _ -> Optional.ofNullable(answers.poll()).map(String::toCharArray));
        try (var host = new SshHost("m2", login, "m2", directory, new JoinToken(Map.of(), Map.of(), ""))) {
            host.execute(SetupHost.Stage.CHECK);
        }
    }

    private void script(String name, String text) throws IOException {
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve(name), "#!/bin/sh\n" + text),
                PosixFilePermissions.fromString("rwx------"));
    }
}
