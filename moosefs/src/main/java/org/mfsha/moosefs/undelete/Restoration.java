package org.mfsha.moosefs.undelete;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.mfsha.moosefs.undelete.Step.Action;
import org.mfsha.moosefs.wire.Acl;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.InodeReply;
import org.mfsha.moosefs.wire.InodeRequest;
import org.mfsha.moosefs.wire.RootSession;

/**
 * Executes the steps of a plan, and records in them what mfsmaster refuses. It may be interrupted after any request.
 * An instance serves one call.
 */
final class Restoration {
    /**
     * The flags that are set before a directory's entries exist: noattrcache, noentrycache and nodatacache. The others
     * would open the inode, prevent further requests, or be cleared by them.
     */
    private static final int EARLY_FLAGS = 0x0e;

    private static final int IMMUTABLE = 0x80; // MFSCommunication.h, EATTR_IMMUTABLE
    private static final long SECONDS_PER_HOUR = 3_600;

    private final RootSession session;
    private final Map<Integer, String> storageClasses;
    private final Undelete.Listener listener;

    Restoration(RootSession session, Map<Integer, String> storageClasses, Undelete.Listener listener) {
        this.session = session;
        this.storageClasses = storageClasses;
        this.listener = listener;
    }

    /** Executes the steps, which are grouped by their depth. */
    void run(List<List<Step>> levels) throws IOException {
        List<Step> all = levels.stream().flatMap(List::stream).toList();
        long[] done = {0};
        for (List<Step> level : levels) {
            Batches.run(
                    session,
                    level,
                    step -> {
                        listener.progress("restoring the entries", done[0]++, all.size());
                        return nameRequest(step);
                    },
                    Restoration::named);
            Batches.run(
                    session,
                    level,
                    step -> step.inode == null && isBuilt(step) ? nameRequest(step) : List.of(),
                    Restoration::named);
            required(level, Restoration::isBuilt, Restoration::protection);
            optional(level, "storage class", Restoration::hasContents, this::storageClass);
            optional(level, "trash time", Restoration::hasContents, Restoration::trashTime);
            required(level, step -> isBuilt(step) && lacksChunks(step), Restoration::chunks);
        }
        required(all, step -> step.action == Action.LINK && canLink(step), Restoration::link);
        optional(all, "quota", step -> isBuilt(step) && step.past.quota != null, Restoration::quota);
        optional(
                all,
                "extra attributes",
                step -> hasFlag(step, ~EARLY_FLAGS & ~IMMUTABLE),
                step -> flags(step, ~IMMUTABLE));
        listener.progress("opening the directories", 0, 0);
        required(all.reversed(), Restoration::isBuilt, Restoration::opening);
        optional(all, "extra attributes", step -> hasFlag(step, IMMUTABLE), step -> flags(step, ~0));
    }

    private static List<InodeRequest> nameRequest(Step step) {
        if (step.action == Action.NONE || failsWith(step, requireNonNull(step.parent))) {
            return List.of();
        }
        PastInode past = step.past;
        return switch (step.action) {
            case RECOVER -> List.of(InodeRequest.recover(past.number, directoryOf(step), step.name));
            case CREATE ->
                List.of(
                        past.type == Inode.Type.SYMLINK
                                ? InodeRequest.symlink(directoryOf(step), step.name, past.target)
                                : InodeRequest.create(
                                        directoryOf(step),
                                        step.name,
                                        past.type,
                                        TreeReplay.UNFINISHED_MODE,
                                        past.type == Inode.Type.FILE ? 0 : past.lengthOrDevice));
            case NONE, RESUME, LINK -> List.of();
        };
    }

    /** Abandons a step if one that it depends on was refused, and returns whether it has. */
    private static boolean failsWith(Step step, Step needed) {
        if (needed.outcome == Outcome.REFUSED) {
            refuse(step, needed.detail);
        }
        return needed.outcome == Outcome.REFUSED;
    }

    private static void named(Step step, List<InodeReply> replies) throws IOException {
        InodeReply reply = replies.getFirst();
        if (step.action == Action.RECOVER && reply.isNotInTrash()) {
            step.action = Action.CREATE; // The file is deleted, but still open, so its chunks exist.
        } else if (reply.refusal().isPresent()) {
            refuse(step, reply.refusal().get());
        } else if (step.action == Action.CREATE) {
            step.inode = reply.entry().orElseThrow();
        } else {
            reply.otherName().ifPresent(name -> impair(step, "its name came into use, so it is called " + name));
        }
    }

    /**
     * Returns the requests that must succeed before an inode is opened. None of them admits a user. The flags come
     * first, because an inode that has inherited noowner lets any user change its mode.
     */
    private static List<InodeRequest> protection(Step step) {
        PastInode past = step.past;
        Inode inode = requireNonNull(step.inode);
        List<InodeRequest> requests = new ArrayList<>(flags(step, EARLY_FLAGS));
        if (inode.extended() || !past.acl.equals(Acl.NONE)) {
            requests.add(InodeRequest.setAcl(inode.number(), Acl.ACCESS, past.acl.closed()));
        }
        if (past.isDirectory() && (inode.extended() || !past.defaultAcl.equals(Acl.NONE))) {
            requests.add(InodeRequest.setAcl(inode.number(), Acl.DEFAULT, past.defaultAcl));
        }
        past.extendedAttributes()
                .forEach((name, value) -> requests.add(InodeRequest.setExtendedAttribute(inode.number(), name, value)));
        return requests;
    }

    private static List<InodeRequest> flags(Step step, int mask) {
        return List.of(InodeRequest.setFlags(numberOf(step), step.past.flags & mask));
    }

    private List<InodeRequest> storageClass(Step step) {
        int id = step.past.storageClass; // MooseFS 3 names its goals by their numbers.
        return List.of(InodeRequest.setStorageClass(numberOf(step), storageClasses.getOrDefault(id, "" + id)));
    }

    private static List<InodeRequest> trashTime(Step step) {
        return List.of(InodeRequest.setTrashTime(numberOf(step), step.past.trashHours * SECONDS_PER_HOUR));
    }

    private static List<InodeRequest> chunks(Step step) {
        return List.of(InodeRequest.appendChunks(numberOf(step), step.past.number));
    }

    private static List<InodeRequest> link(Step step) {
        long inode = step.holder == null || step.holder.inode == null ? step.past.number : numberOf(step.holder);
        return List.of(InodeRequest.link(inode, directoryOf(step), step.name));
    }

    private static List<InodeRequest> quota(Step step) {
        return List.of(InodeRequest.setQuota(numberOf(step), requireNonNull(step.past.quota)));
    }

    /** A deleted file may have been changed after its removal, through another name or an open descriptor. */
    private static List<InodeRequest> opening(Step step) {
        PastInode past = step.past;
        Inode file = step.contents;
        return List.of(InodeRequest.setAttributes(
                numberOf(step),
                file == null ? past.mode : file.mode(),
                file == null ? past.uid : file.uid(),
                file == null ? past.gid : file.gid(),
                past.atime,
                file == null ? past.mtime : file.mtime(),
                past.windowsAttributes));
    }

    private static boolean isBuilt(Step step) {
        return step.action == Action.CREATE || step.action == Action.RESUME;
    }

    private static boolean hasContents(Step step) {
        return isBuilt(step) && (step.past.isDirectory() || step.past.type == Inode.Type.FILE);
    }

    private static boolean hasFlag(Step step, int mask) {
        return isBuilt(step) && (step.past.flags & mask) != 0;
    }

    private static boolean lacksChunks(Step step) {
        return step.contents != null && requireNonNull(step.inode).length() == 0;
    }

    private static boolean canLink(Step step) {
        return step.holder == null || !failsWith(step, step.holder);
    }

    private static long numberOf(Step step) {
        return requireNonNull(step.inode).number();
    }

    private static long directoryOf(Step step) {
        return numberOf(requireNonNull(step.parent));
    }

    /** Executes requests whose refusal ends the step. Its inode then stays closed. */
    private void required(List<Step> steps, Predicate<Step> applies, Function<Step, List<InodeRequest>> requests)
            throws IOException {
        Batches.run(
                session,
                steps,
                step -> applies.test(step) ? requests.apply(step) : List.of(),
                (step, replies) -> refusal(replies).ifPresent(reason -> refuse(step, reason)));
    }

    /** Executes requests whose refusal admits no user who was kept out before. */
    private void optional(
            List<Step> steps, String subject, Predicate<Step> applies, Function<Step, List<InodeRequest>> requests)
            throws IOException {
        Batches.run(
                session,
                steps,
                step -> applies.test(step) ? requests.apply(step) : List.of(),
                (step, replies) -> refusal(replies)
                        .ifPresent(reason -> impair(step, "cannot set its " + subject + ": " + reason)));
    }

    private static Optional<String> refusal(List<InodeReply> replies) {
        return replies.stream().flatMap(reply -> reply.refusal().stream()).findFirst();
    }

    private static void refuse(Step step, String reason) {
        step.planned(Action.NONE, Outcome.REFUSED).detail = reason;
    }

    private static void impair(Step step, String reason) {
        step.outcome = Outcome.INCOMPLETE;
        step.detail = step.detail.isEmpty() ? reason : step.detail + "; " + reason;
    }
}
