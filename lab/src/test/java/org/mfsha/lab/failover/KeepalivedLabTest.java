package org.mfsha.lab.failover;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.system.Commands;

/** keepalived as the elector, with the configuration that mfsha ships. */
class KeepalivedLabTest extends ElectorLabTests {
    KeepalivedLabTest() {
        super("keepalived");
    }

    @Override
    List<String> elector(Host host, int place) throws IOException {
        return Keepalived.configure(host, place);
    }

    /** Ends it in good order: it tells the others that it goes. */
    @Override
    void takeTheAddressFrom(Host host, List<Long> electors) throws IOException, InterruptedException {
        Commands.run(Stream.concat(Stream.of("kill"), electors.stream().map(Object::toString))
                .toList());
    }

    @Override
    String steppingBack() {
        return "Entering FAULT STATE";
    }
}
