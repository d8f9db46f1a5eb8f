/**
 * The input and output types of the core: messages between nodes ({@link org.mfsha.core.protocol.Message}), events that
 * the runtime delivers ({@link org.mfsha.core.protocol.Event}) and actions that the runtime executes
 * ({@link org.mfsha.core.protocol.Action}).
 */
package org.mfsha.core.protocol;
