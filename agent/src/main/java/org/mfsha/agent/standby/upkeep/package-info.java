/**
 * Contains the periodic tasks of a standby. None of them changes the replica's state, but some request that the replica
 * be replaced.
 */
package org.mfsha.agent.standby.upkeep;
