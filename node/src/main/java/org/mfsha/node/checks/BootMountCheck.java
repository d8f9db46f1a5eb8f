package org.mfsha.node.checks;

import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that a mount in {@code /etc/fstab} waits for a leader at boot, and that its services wait for the mount.
 *
 * @param onlineUnit the unit that waits for this cluster's leader
 * @param earlyServices the services that use the mount now, but that systemd would also start without it
 */
public record BootMountCheck(MountEntry mount, String onlineUnit, List<String> earlyServices) implements Check {
    public BootMountCheck {
        earlyServices = List.copyOf(earlyServices);
    }

    @Override
    public String subject() {
        return "the mount " + mount.directory() + " at boot";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        List<String> edits = edits();
        if (!edits.isEmpty()) {
            findings.add(ProblemId.MOUNT_AT_BOOT.local(
                    "the mount " + mount.directory() + " can fail or block the boot while there is no leader",
                    "after a power failure, this host can boot before a leader is elected. Each service that uses the"
                            + " mount must also wait for it",
                    "in line " + mount.line() + " of /etc/fstab, " + String.join(", and ", edits)));
        }
        if (!mount.isAutomount()) {
            earlyServices.forEach(service -> findings.add(startsEarly(service)));
        }
        return List.copyOf(findings);
    }

    private List<String> edits() {
        List<String> edits = new ArrayList<>();
        // mount.fuse removes the option nofail. mount.moosefs is mfsmount itself, which rejects it (3.0.117 to 4.59.2).
        if (mount.type().equals("moosefs")) {
            edits.add("change the type moosefs to fuse.mfsmount");
        }
        List<String> missing = new ArrayList<>(List.of("_netdev", "nofail", "mfsdelayedinit"));
        if (!mount.options().contains("x-systemd.requires=" + onlineUnit)) {
            missing.add("x-systemd.after=" + onlineUnit);
        }
        missing.removeAll(mount.options());
        if (!missing.isEmpty()) {
            edits.add("add the options " + String.join(",", missing));
        }
        return edits;
    }

    private Problem startsEarly(String service) {
        String path = mount.directory().replace("%", "%%");
        return ProblemId.SERVICE_BEFORE_MOUNT.local(
                service + " uses " + mount.directory() + ", but does not wait for that mount at boot",
                "it could write to the local disk under the mount point, and the mount would then fail",
                "run `systemctl edit " + service + "`, and add the lines `[Unit]` and `RequiresMountsFor="
                        + (path.contains(" ") ? '"' + path + '"' : path) + "`");
    }
}
