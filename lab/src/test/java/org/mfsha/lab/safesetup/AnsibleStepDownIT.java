package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.lab.system.Commands;

/** Runs the role's restart of an agent on this host, with a script in place of mfsha. Needs Ansible. */
@Tag("long")
final class AnsibleStepDownIT {
    private static final Path ROLES = Path.of(System.getProperty("mfsha.root"), "packaging/ansible/roles");

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({
        "false, step-down --agent-only",
        "true, step-down --agent-only --allow-outage",
        // `-e NAME=VALUE` passes a string.
        "\"false\", step-down --agent-only",
        "\"yes\", step-down --agent-only --allow-outage"
    })
    void allowsAnOutageOnlyOnRequest(String allowOutage, String expected) throws Exception {
        String facts = "{\"changed\": false, \"restartRequired\": [\"HTTP_PORT\"], \"portsChanged\": false}";

        assertThat(callsAfterRefusedReload(facts, allowOutage)).isEqualTo(expected + "\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"restartRequired\": [\"HTTP_PORT\", \"DATA_PATH\"], \"portsChanged\": false}",
                "{\"restartRequired\": [\"HTTP_PORT\"], \"portsChanged\": true}",
                "{\"restartRequired\": [], \"portsChanged\": false}",
                "{\"message\": \"a refusal without facts\"}",
                ""
            })
    void restartsNoAgentUnlessThatIsKnownToApplyTheChange(String facts) throws Exception {
        assertThat(callsAfterRefusedReload(facts, "false")).isEqualTo("reload\n");
    }

    private String callsAfterRefusedReload(String json, String allowOutage) throws Exception {
        Path calls = directory.resolve("calls");
        // Every other call fails, so that the role does not go on to restart a service of this host.
        Path program = Files.writeString(directory.resolve("mfsha"), """
                #!/bin/sh
                case "$*" in
                    'reload --json') echo '%s'; exit 1 ;;
                    *) echo "$*" >>'%s'; exit 1 ;;
                esac
                """.formatted(json, calls));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        Path playbook = Files.writeString(directory.resolve("playbook.yml"), """
                - hosts: localhost
                  gather_facts: false
                  vars: {mfsha_allow_outage: %s}
                  tasks:
                    - ansible.builtin.import_role: {name: mfsha, tasks_from: update, rolespec_validate: false}
                """.formatted(allowOutage));

        Commands.Result result = Commands.tryRun(List.of(
                "env",
                "LC_ALL=C.UTF-8",
                "PATH=" + directory + ":" + System.getenv("PATH"),
                "ANSIBLE_ROLES_PATH=" + ROLES,
                "ansible-playbook",
                "--start-at-task=Reload the settings",
                playbook.toString()));

        assertThat(calls).as(result.output()).exists();
        return Files.readString(calls);
    }
}
