package org.mfsha.node.checks;

import java.util.List;
import org.mfsha.node.status.Problem;

/**
 * A diagnostic check of {@code mfsha doctor}. An implementation is a record of previously collected facts about one
 * subject. Evaluating the facts sends no requests and has no side effects.
 */
public interface Check {
    /** Returns a short description of the subject, which is listed as passed if there are no findings. */
    String subject();

    /** Returns the problems that this check found, or an empty list if it passed. */
    List<Problem> findings();
}
