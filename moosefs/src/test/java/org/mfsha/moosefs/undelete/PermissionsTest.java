package org.mfsha.moosefs.undelete;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.wire.Acl;

class PermissionsTest {
    @ParameterizedTest(name = "{0} instead of {1}")
    @CsvSource({
        "5:5 750, 5:5 750, false",
        "0:0 700, 5:5 000, false",
        "0:0 755, 5:5 755, false",
        "5:5 755, 5:5 750, true",
        "6:5 000, 5:5 755, true",
        "5:6 750, 5:5 750, true",
        "5:5 777, 5:5 1777, true",
        "5:6 705, 5:5 705, true"
    })
    void comparesOwnersGroupsAndModes(String now, String before, boolean admitsMore) {
        assertThat(of(now).admitsMoreThan(of(before))).isEqualTo(admitsMore);
    }

    @Test
    void aclCountsAsFarAsItsMaskAllows() {
        var acl = new Acl(7, 0, 0, 7, List.of(new Acl.Named(9, 5)), List.of(new Acl.Named(8, 4)));

        assertThat(new Permissions(5, 5, 0750, acl, false).admitsMoreThan(of("5:5 750")))
                .isTrue();
        assertThat(new Permissions(5, 5, 0700, acl, false).admitsMoreThan(of("5:5 700")))
                .isFalse();
        assertThat(of("5:5 750").admitsMoreThan(new Permissions(5, 5, 0750, acl, false)))
                .isTrue();
    }

    @Test
    void noownerAdmitsAllUsers() {
        assertThat(new Permissions(5, 5, 0700, Acl.NONE, true).admitsMoreThan(of("5:5 755")))
                .isTrue();
    }

    @Test
    void privateDirectoryIsBypassedUnlessAnAncestorOrTheEntryItselfIsAsPrivate() {
        Permissions home = of("5:5 700");
        Permissions open = of("0:0 755");

        assertThat(home.isBypassedBy(List.of(open, open), of("5:5 644"))).isTrue();
        assertThat(home.isBypassedBy(List.of(open, of("0:0 700")), of("5:5 644")))
                .isFalse();
        assertThat(home.isBypassedBy(List.of(open), of("5:5 600"))).isFalse();
    }

    /** A user can create such an ACL. Testing each of its users with each pair of its groups would take years. */
    @Test
    void findsTheOnlyDifferenceBetweenTheLargestAcls() {
        List<Acl.Named> named = LongStream.range(100, 4_100)
                .mapToObj(id -> new Acl.Named(id, 5))
                .toList();
        var all = new Permissions(5, 5, 0750, new Acl(7, 0, 0, 7, named, named), false);
        var fewer = new Permissions(5, 5, 0750, new Acl(7, 0, 0, 7, named, named.subList(0, 3_999)), false);

        assertThat(fewer.admitsMoreThan(all)).isFalse();
        assertThat(all.admitsMoreThan(fewer)).isTrue();
    }

    private static Permissions of(String text) {
        String[] parts = text.split("[: ]", -1);
        return new Permissions(
                Long.parseLong(parts[0]), Long.parseLong(parts[1]), Integer.parseInt(parts[2], 8), Acl.NONE, false);
    }
}
