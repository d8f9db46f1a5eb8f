package org.mfsha.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.mfsha.lab.fixture.TimeProfile;

/**
 * Marks a test class that needs a lab. If the prerequisites are missing, its tests are skipped and the reason is
 * reported. Unless the class overrides it, the timeout is three minutes per test, because a shared machine may be slow.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith({LabCondition.class, TimeProfile.class})
@Timeout(180)
public @interface RequiresLab {}
