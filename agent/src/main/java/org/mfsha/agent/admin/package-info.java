/**
 * Administration and monitoring of a cluster. This package only groups its subpackages:
 *
 * <ul>
 *   <li>{@link org.mfsha.agent.admin.operations}: the operations that an operator can request.
 *   <li>{@link org.mfsha.agent.admin.doctor}: the checks of {@code mfsha doctor}, which the daemon also uses.
 *   <li>{@link org.mfsha.agent.admin.readiness}: continuous readiness checks, and distribution of the MooseFS
 *       configuration.
 *   <li>{@link org.mfsha.agent.admin.hooks}: execution of the operator's hooks.
 *   <li>{@link org.mfsha.agent.admin.http}: the status page, health checks and metrics.
 * </ul>
 */
package org.mfsha.agent.admin;
