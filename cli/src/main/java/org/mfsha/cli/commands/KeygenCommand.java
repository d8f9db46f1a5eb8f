package org.mfsha.cli.commands;

import java.nio.file.Path;
import java.security.SecureRandom;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(name = "keygen", description = "Generate a new cluster key. The key file must then be copied to every node.")
final class KeygenCommand extends BaseCommand {
    @Parameters(
            paramLabel = "FILE",
            description = "key file to create, usually /etc/mfs/mfsha.key; an existing file is never overwritten")
    private Path file;

    @Override
    public Integer call() throws CommandException, KeyException {
        ClusterKey key = KeyFile.create(file, new SecureRandom());
        out().println("Wrote " + file + " (fingerprint " + key.fingerprint()
                + "). Copy it to every node, with owner root and mode 0600.");
        out().flush();
        return ExitStatus.OK;
    }
}
