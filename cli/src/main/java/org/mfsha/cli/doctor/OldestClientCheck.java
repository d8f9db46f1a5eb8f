package org.mfsha.cli.doctor;

import java.util.List;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;

/**
 * Reports the minimum MooseFS version that mfsmaster accepts from clients and chunkservers. This check never has
 * findings; its subject explains to the operator why an older client is refused.
 */
record OldestClientCheck(MooseVersion oldest) implements Check {
    @Override
    public String subject() {
        return "clients and chunkservers need MooseFS " + oldest
                + " or later (storage classes with erasure coding exist)";
    }

    @Override
    public List<Problem> findings() {
        return List.of();
    }
}
