package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.mfsha.lab.system.Commands;

/**
 * Runs {@code ansible-playbook} on a machine, with the example playbook and inventory in {@code packaging/ansible}.
 * Saves the output of each run in {@code build/ansible-logs}.
 */
final class Playbook {
    /** The path of the package in the example inventory. */
    static final String PACKAGE = "/root/mfsha.deb";

    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Pattern RECAP = Pattern.compile("(?m)^(\\w+) +: ok=\\d+ +changed=(\\d+)");

    /** The machines have no sudo, no SFTP server and no pseudo-terminals. */
    static final String CONFIGURATION = """
            [defaults]
            interpreter_python = /usr/bin/python3
            display_skipped_hosts = false
            remote_user = root
            [ssh_connection]
            transfer_method = piped
            usetty = false
            pipelining = true
            """;

    private final Machine controlNode;
    private final Path logs;
    private int runs;

    /** @param name the name of the directory for the output */
    Playbook(Machine controlNode, String name) throws IOException, InterruptedException {
        this.controlNode = controlNode;
        this.logs = Files.createDirectories(ROOT.resolve("build/ansible-logs").resolve(name));
        controlNode.run("cp", "-r", ROOT.resolve("packaging/ansible").toString(), "/root/");
        controlNode.run("mkdir", "/root/ansible/host_vars", "/root/ansible/group_vars");
        Files.writeString(controlNode.file("/root/.ansible.cfg"), CONFIGURATION);
        Files.copy(PackageFile.built(".deb"), controlNode.file(PACKAGE));
    }

    /** Writes a file next to the playbook, such as {@code group_vars/all.yml}, and returns its path. */
    String write(String name, String text) throws IOException {
        String path = "/root/ansible/" + name;
        Files.writeString(controlNode.file(path), text);
        return path;
    }

    /** Runs the playbook, requires it to succeed, and returns its output. */
    String run(String... options) throws IOException, InterruptedException {
        return runExpecting(true, options);
    }

    /** Runs the playbook, requires it to fail, and returns its output. */
    String runAndFail(String... options) throws IOException, InterruptedException {
        return runExpecting(false, options);
    }

    private String runExpecting(boolean success, String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("env", "LC_ALL=C.UTF-8", "ansible-playbook"));
        command.addAll(List.of("--inventory", "/root/ansible/inventory.yml", "/root/ansible/site.yml"));
        command.addAll(List.of(options));
        Commands.Result result = controlNode.execute(TIMEOUT, "", command);
        Path log = Files.writeString(logs.resolve("%02d.log".formatted(++runs)), result.output());
        assertThat(changes(result.output())).as("the recap in %s", log).isNotEmpty();
        assertThat(result.exit() == 0).as("success of the run in %s", log).isEqualTo(success);
        return result.output();
    }

    /** Returns the number of changed tasks for each host. */
    static Map<String, Integer> changes(String output) {
        Map<String, Integer> changes = new LinkedHashMap<>();
        RECAP.matcher(output).results().forEach(line -> changes.put(line.group(1), Integer.valueOf(line.group(2))));
        return changes;
    }
}
