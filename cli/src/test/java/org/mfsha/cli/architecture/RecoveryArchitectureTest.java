package org.mfsha.cli.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.recovery.RecoveryPolicy;
import org.mfsha.moosefs.recovery.clients.Phase;

/** Enforces that each protection of the recovery owns its tables, and that the policy only calls the protections. */
final class RecoveryArchitectureTest {
    private static final String ROOT = RecoveryPolicy.class.getPackageName();
    private static final Set<String> SHARED = Set.of(ROOT + ".clients", ROOT + ".protocol");
    private static final JavaClasses ALL = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("org.mfsha");

    @Test
    void protectionsUseOnlyTheViewsOfOtherProtections() {
        assertThat(usesOfProtections()
                        .filter(use -> use.getOriginClass().getPackageName().startsWith(ROOT + "."))
                        .map(use -> use.getTargetClass().getSimpleName()))
                .containsOnly("LockView", "LateMountView", "Progress");
    }

    @Test
    void agentUsesOnlyValuesAndTheClassesThatInvolveNoClient() {
        assertThat(usesOfProtections()
                        .filter(use -> !use.getOriginClass().getPackageName().startsWith(ROOT))
                        .map(Dependency::getTargetClass)
                        .filter(type -> !type.isRecord() && !type.isEnum())
                        .map(JavaClass::getSimpleName))
                .containsOnly("Registration", "RegistrationPacer", "DeletionCheck", "PlaceholderPolicy");
    }

    @Test
    void policyCallsOneClassOfEachProtection() {
        assertThat(usesOfProtections()
                        .filter(use -> use.getOriginClass().getPackageName().equals(ROOT))
                        .map(Dependency::getTargetClass)
                        .filter(type -> !type.isRecord() && !type.isEnum() && !type.isInterface())
                        .map(type -> type.getName().substring(ROOT.length() + 1)))
                .containsOnly(
                        "registration.UnregisteredChunks",
                        "caches.Caches",
                        "appends.Appends",
                        "locks.ChunkLocks",
                        "resends.Resends",
                        "commands.ChunkCommands",
                        "handover.Handover",
                        "late.LateMounts");
    }

    @Test
    void noTableIsPublic() {
        assertThat(ALL.stream()
                        .filter(type -> type.getPackageName().startsWith(ROOT))
                        .flatMap(type -> type.getFields().stream())
                        .filter(field -> field.getModifiers().contains(JavaModifier.PUBLIC)))
                .isNotEmpty()
                .allMatch(field -> field.getModifiers().containsAll(Set.of(JavaModifier.STATIC, JavaModifier.FINAL)));
    }

    @Test
    void onlyThePolicyChangesThePhase() {
        assertThat(ALL.get(Phase.class).getMethodCallsToSelf().stream()
                        .filter(call -> Set.of("startHandover", "suspended").contains(call.getName()))
                        .map(call -> call.getOriginOwner().getSimpleName()))
                .containsOnly("RecoveryPolicy");
    }

    /** Returns the dependencies on the classes of a protection from outside its package. */
    private static Stream<Dependency> usesOfProtections() {
        return ALL.stream()
                .filter(type -> type.getPackageName().startsWith(ROOT + ".") && !SHARED.contains(type.getPackageName()))
                .flatMap(type -> type.getDirectDependenciesToSelf().stream())
                .filter(use -> !use.getOriginClass()
                        .getPackageName()
                        .equals(use.getTargetClass().getPackageName()));
    }
}
