package org.mfsha.node.config;

import java.io.IOException;
import org.mfsha.moosefs.config.ExportTable;

/** Evaluates the addresses in mfsexports.cfg. */
public final class Exports {
    private Exports() {}

    /** Returns whether this node has an address beside the virtual IP, from which its own mounts may connect. */
    public static boolean admitOwnAddress(Config config) throws IOException {
        String text = SettingsFile.EXPORTS.read(config.master().cfg()).orElse("");
        return config.virtualIp()
                .flatMap(virtualIp -> virtualIp.addressInSubnet(config.cluster().self()))
                .filter(own -> ExportTable.parse(text).hasEntryFor(own))
                .isPresent();
    }
}
