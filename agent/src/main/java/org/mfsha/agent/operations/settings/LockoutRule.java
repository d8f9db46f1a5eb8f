package org.mfsha.agent.operations.settings;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.config.ExportTable.Rights;
import org.mfsha.moosefs.files.Printable;
import org.mfsha.moosefs.wire.ClientList.Client;

/**
 * Decides which connected mounts a change of the exports would lock out, or keep from writing. After any change,
 * mfsmaster disconnects all mounts, and each registers again under the new exports (matoclserv.c,
 * matoclserv_reload_sessions, 3.0.117 to 4.59.2).
 *
 * <p>mfsmaster does not report a mount's password. The rule therefore considers each password with which the current
 * exports give the mount the rights that it has.
 */
record LockoutRule(ExportTable current, ExportTable proposed) {
    private static final int MAX_NAMED_MOUNTS = 100;
    private static final int MAX_PATH_CHARACTERS = 100;

    /** The effects on a mount, from the least to the most severe. */
    enum Effect {
        NONE("keep its rights"),
        LOSES_WRITE("lose the right to write"),
        LOCKED_OUT("be locked out");

        private final String text;

        Effect(String text) {
            this.text = text;
        }
    }

    /** @param certain false if the effect is less severe with some of the passwords that the mount may have */
    record Loss(Client mount, Effect effect, boolean certain) {}

    /** Returns the mounts that would lose rights, the most severe cases first. */
    List<Loss> losses(List<Client> mounts) {
        return mounts.stream()
                .map(this::lossOf)
                .filter(loss -> loss.effect() != Effect.NONE)
                .sorted(Comparator.comparing(Loss::effect)
                        .reversed()
                        .thenComparing(loss -> loss.mount().address()))
                .toList();
    }

    private Loss lossOf(Client mount) {
        InetAddress address = InetAddress.ofLiteral(mount.address());
        List<ExportTable.Request> requests = Stream.concat(
                        Stream.of(Optional.<String>empty()),
                        current.passwords(address).stream().map(Optional::of))
                .map(password ->
                        new ExportTable.Request(address, mount.version().toWire(), mount.directory(), password))
                .toList();
        List<Effect> effects = new ArrayList<>();
        for (ExportTable.Request request : requests) {
            Rights rights = current.rightsOf(request);
            if (rights != Rights.REFUSED && (rights == Rights.READ_ONLY) == mount.readOnly()) {
                effects.add(effect(rights == Rights.WRITABLE, request));
            }
        }
        if (effects.isEmpty()) {
            // The serving mfsmaster has other exports than this node, or the mounted directory was renamed.
            requests.forEach(request -> effects.add(effect(!mount.readOnly(), request)));
        }
        return new Loss(mount, Collections.max(effects), Set.copyOf(effects).size() == 1);
    }

    private Effect effect(boolean canWrite, ExportTable.Request request) {
        return switch (proposed.rightsOf(request)) {
            case REFUSED -> Effect.LOCKED_OUT;
            case READ_ONLY, WRITE_DISABLED -> canWrite ? Effect.LOSES_WRITE : Effect.NONE;
            case WRITABLE -> Effect.NONE;
        };
    }

    /** Formats the losses for the operator, with a heading and one line for each mount. */
    static String describe(List<Loss> losses) {
        int more = losses.size() - MAX_NAMED_MOUNTS;
        return losses.stream()
                .limit(MAX_NAMED_MOUNTS)
                .map(LockoutRule::line)
                .collect(Collectors.joining(
                        "\n  ",
                        "Connected mounts that the new exports restrict:\n  ",
                        more > 0 ? "\n  and " + more + " more" : ""));
    }

    private static String line(Loss loss) {
        Client mount = loss.mount();
        String source = mount.directory().equals(ExportTable.TRASH) ? "the trash" : shorten(mount.directory());
        return mount.address() + ":" + shorten(mount.mountPoint()) + " (mounts " + source + ") "
                + (loss.certain()
                        ? "would " + loss.effect().text
                        : "may " + loss.effect().text + ", depending on its password");
    }

    /** Clients choose these paths. */
    private static String shorten(String path) {
        return Printable.of(
                path.length() > MAX_PATH_CHARACTERS ? path.substring(0, MAX_PATH_CHARACTERS) + "..." : path);
    }
}
