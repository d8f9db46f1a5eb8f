package org.mfsha.cli.undelete;

import java.util.Optional;
import org.mfsha.moosefs.undelete.Undelete;

/** Holds the progress of an undeletion. One thread reports it, and any thread may read it. */
public final class StageText implements Undelete.Listener {
    private record Stage(String name, long percent) {}

    private volatile Stage stage = new Stage("reading the archive", -1);

    @Override
    public void progress(String name, long done, long total) {
        stage = new Stage(name, total == 0 ? -1 : 100 * done / total);
    }

    /** Returns the progress as text. */
    public Optional<String> format() {
        Stage current = stage;
        return Optional.of(current.name() + (current.percent() < 0 ? "" : ", " + current.percent() + "%"));
    }
}
