package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Commands.Result;

/**
 * Runs {@code scripts/moosefs} with the real apt against a local mirror in which the index of Debian testing has
 * expired.
 */
class MooseFsScriptIT {
    /**
     * A script that creates the mirror. Its arguments are the test directory and the path of {@code scripts/moosefs}.
     * It uses fictitious versions, so none of them can be installed on this machine already.
     */
    private static final String CREATE_MIRROR = """
            set -eu
            cd "$1"
            install -D -t scripts "$2" "$(dirname "$2")/debian-functions"
            suite() {
                mkdir -p -m 755 "$1/DEBIAN" "$1/usr/sbin" "$1/usr/bin" "mirror/$1" "mirror/dists/$1/main/binary-all"
                printf '%s\\n' 'Package: moosefs-master' "Version: $2-1" 'Architecture: all' 'Maintainer: test' \\
                    'Description: test' >"$1/DEBIAN/control"
                printf '#!/bin/sh\\necho version: %s\\n' "$2" >"$1/usr/sbin/mfsmaster"
                chmod 755 "$1/usr/sbin/mfsmaster"
                dpkg-deb -Znone --build "$1" "mirror/$1"
                (cd mirror && dpkg-scanpackages "$1" >"dists/$1/main/binary-all/Packages")
                index=mirror/dists/$1/main/binary-all/Packages
                printf '%s\\n' 'Origin: Debian' 'Label: Debian' "Suite: $1" 'Components: main' 'Architectures: all' \\
                    'Date: Sat, 01 Jan 2000 00:00:00 UTC' "Valid-Until: $3 00:00:00 UTC" 'SHA256:' \\
                    " $(sha256sum <"$index" | cut -c 1-64) $(wc -c <"$index") main/binary-all/Packages" \\
                    >"mirror/dists/$1/Release"
            }
            suite testing 9.3.0 'Sun, 02 Jan 2000'
            suite stable 9.2.0 'Fri, 01 Jan 2100'
            suite bookworm 9.1.0 'Fri, 01 Jan 2100'
            suite stable-security 9.2.1 'Fri, 01 Jan 2100'
            ln -s mirror mirror-security
            mkdir -p host/etc/apt/apt.conf.d host/etc/apt/preferences.d host/var/lib/apt/lists/partial \
            host/var/cache/apt
            echo "deb copy:$1/mirror stable main" >host/etc/apt/sources.list
            printf '%s;\\n' "Dir \\"$1/host\\"" 'Acquire::AllowInsecureRepositories "true"' \\
                'APT::Get::AllowUnauthenticated "true"' 'APT::Sandbox::User "root"' >apt.conf
            APT_CONFIG=$1/apt.conf apt-get -qq update
            """;

    @TempDir
    private Path root;

    @BeforeEach
    void createMirror() throws Exception {
        Path script = Path.of(System.getProperty("mfsha.root", "")).resolve("scripts/moosefs");
        Path setup = Files.writeString(root.resolve("create-mirror"), CREATE_MIRROR);
        Commands.run(
                "bash",
                setup.toString(),
                root.toString(),
                script.toAbsolutePath().toString());
    }

    @Test
    void expiredSuiteAffectsOnlyRequestsThatNeedIt() throws Exception {
        assertProvides("stable", "9.2.0");
        assertProvides("9.1", "9.1.0");
        assertThat(root.resolve("build/moosefs/apt/testing")).doesNotExist();

        Result testing = moosefs("testing");
        assertThat(testing.exit()).isEqualTo(1);
        assertThat(testing.output()).contains("Debian testing is unavailable");

        Result list = moosefs("--list");
        assertThat(list.exit()).isZero();
        assertThat(list.output()).contains("Debian testing is unavailable").endsWith("9.2.0 stable\n9.1.0 bookworm");
    }

    @Test
    void newestFallsBackToTheNextSuite() throws Exception {
        assumeThat(Commands.tryRun(List.of("/usr/sbin/mfsmaster", "-v")).output())
                .as("an installed MooseFS 4 is used without any lookup")
                .doesNotContainPattern("version: [4-9]");
        assertThat(assertProvides("newest", "9.2.0")).contains("skipping Debian testing");
    }

    @Test
    void unpackedVersionNeedsNoMirror() throws Exception {
        assertProvides("stable", "9.2.0");
        Files.move(root.resolve("mirror"), root.resolve("unreachable"));
        Files.delete(root.resolve("build/moosefs/apt/stable/version"));

        assertThat(assertProvides("9.2", "9.2.0")).hasLineCount(1);
        assertThat(assertProvides("stable", "9.2.0")).contains("using its last known version");
    }

    @Test
    void indexForTheJdkIncludesSecurityUpdates() throws Exception {
        String script = ". $1/scripts/debian-functions && private_apt_update $1/apt stable --security"
                + " && private_apt $1/apt apt-cache policy moosefs-master";

        Result result = Commands.tryRun(List.of(
                "env", "LC_ALL=C", "APT_CONFIG=" + root.resolve("apt.conf"), "bash", "-c", script, "-", "" + root));

        assertThat(result.output()).contains("Candidate: 9.2.1-1");
    }

    private String assertProvides(String request, String version) throws IOException, InterruptedException {
        Result result = moosefs(request);
        assertThat(result.exit()).as(result.output()).isZero();
        assertThat(result.output()).endsWith("/build/moosefs/" + version);
        return result.output();
    }

    private Result moosefs(String argument) throws IOException, InterruptedException {
        return Commands.tryRun(
                List.of("env", "APT_CONFIG=" + root.resolve("apt.conf"), root + "/scripts/moosefs", argument));
    }
}
