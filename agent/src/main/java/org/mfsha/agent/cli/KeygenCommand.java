package org.mfsha.agent.cli;

import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import org.mfsha.agent.cluster.crypto.ClusterKey;
import org.mfsha.agent.cluster.crypto.KeyException;
import org.mfsha.agent.cluster.crypto.KeyFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(name = "keygen", description = "Generate a new cluster key. The key file must then be copied to every node.")
final class KeygenCommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "FILE",
            description = "key file to create, usually /etc/mfs/mfsha.key; an existing file is never overwritten")
    private Path file;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws CommandException {
        try {
            ClusterKey key = KeyFile.create(file, new SecureRandom());
            spec.commandLine()
                    .getOut()
                    .println("Wrote " + file + " (fingerprint " + key.fingerprint()
                            + "). Copy it to every node, with owner root and mode 0600.");
            spec.commandLine().getOut().flush();
            return ExitStatus.OK;
        } catch (KeyException e) {
            throw new CommandException(ExitStatus.CONFIGURATION, e);
        }
    }
}
