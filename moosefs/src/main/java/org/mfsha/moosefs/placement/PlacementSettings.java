package org.mfsha.moosefs.placement;

import org.mfsha.moosefs.config.AddressRemap;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.Topology;
import org.mfsha.moosefs.wire.StorageClasses.Rule;

/**
 * The settings of mfsmaster that affect where it puts chunks. Immutable.
 *
 * @param distinct the separation that CHUNKS_UNIQUE_MODE demands, as in {@link Rule#distinct}; 0 if there is none. It
 *     replaces that of every storage class (chunks.c, do_advanced_match; 4.59.2)
 */
public record PlacementSettings(int distinct, Topology topology, AddressRemap remap) {
    /** The defaults of mfsmaster. */
    public static final PlacementSettings DEFAULT = parse("", "");

    /** Reads the texts of mfsmaster.cfg and mfstopology.cfg. */
    public static PlacementSettings parse(String masterCfg, String topologyCfg) {
        MasterConfigFile file = MasterConfigFile.parse(masterCfg);
        long mode = file.uint32("CHUNKS_UNIQUE_MODE").orElse(0L);
        int distinct = mode == 1 ? Rule.ADDRESS : mode == 2 ? Rule.RACK : 0;
        return new PlacementSettings(distinct, Topology.parse(topologyCfg), AddressRemap.of(file));
    }
}
