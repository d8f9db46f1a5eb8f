package org.mfsha.agent.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Retention;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.StoredData;

class StoredQuarantineTest {
    @Test
    void knowsThatRetainedDirectoryMayHoldLostChanges(@TempDir Path directory) throws IOException {
        Path data = StoredData.copy("0.7.0/former-leader", directory);
        UserPrincipal user = Files.getOwner(data);
        var store = new ReplicaDirStore(
                data,
                new Ownership(
                        user,
                        Files.readAttributes(data, PosixFileAttributes.class).group(),
                        user));

        assertThat(new Quarantine(store, new Archive(store.archiveDirectory())).retainedItems())
                .singleElement()
                .returns(true, Retention.Item::mayHoldLostChanges);
    }
}
