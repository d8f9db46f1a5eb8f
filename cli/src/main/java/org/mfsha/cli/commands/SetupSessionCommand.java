package org.mfsha.cli.commands;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.mfsha.cli.setup.SetupSession;
import org.mfsha.node.control.ExitStatus;
import picocli.CommandLine.Command;

@Command(name = "setup-session", hidden = true, description = "Set up this host for `mfsha init` on another host.")
final class SetupSessionCommand extends BaseCommand {
    @Override
    public Integer call() throws InterruptedException {
        SetupSession.serve(new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)), out());
        return ExitStatus.OK;
    }
}
