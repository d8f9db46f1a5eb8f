package org.mfsha.lab.onemaster;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.system.Commands;

/** Tests external election with keepalived, using the configuration that mfsha ships. */
class KeepalivedLabTest extends ExternalElectionLabTests {
    KeepalivedLabTest() {
        super("keepalived");
    }

    @Override
    List<String> failoverManagerCommand(Host host, int rank) throws IOException {
        return Keepalived.configure(host, rank);
    }

    /** Stops keepalived cleanly, so that it notifies its peers of the shutdown. */
    @Override
    void moveVirtualIpFrom(Host host, List<Long> pids) throws IOException, InterruptedException {
        Commands.run(Stream.concat(Stream.of("kill"), pids.stream().map(Object::toString))
                .toList());
    }

    @Override
    String releaseLogMessage() {
        return "Entering FAULT STATE";
    }
}
