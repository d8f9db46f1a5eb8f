package org.mfsha.agent.config;

import java.nio.file.Path;

/**
 * The settings for the operator's hooks, which the agent runs when events occur. Unused on a witness.
 *
 * @param path the directory that has one subdirectory per event; it need not exist
 * @param timeoutSeconds the maximum run time of one hook
 */
public record HooksConfig(Path path, long timeoutSeconds) {}
