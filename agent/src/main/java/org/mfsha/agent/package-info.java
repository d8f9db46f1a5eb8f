/**
 * The {@code mfsha} daemon and command line. {@link org.mfsha.agent.Main} is the entry point of both.
 *
 * <p>The subpackages form four layers, each of which may depend only on itself and on the layers below it.
 * {@code ArchitectureTest} enforces this, and {@code ARCHITECTURE.md} describes the packages.
 *
 * <ol>
 *   <li>Entry points: {@code cli}, {@code runtime}.
 *   <li>Administration: {@code admin}.
 *   <li>Services: {@code role}, {@code replication}, {@code serving}, {@code backup}.
 *   <li>Infrastructure: {@code cluster}, {@code master}, {@code storage}, {@code config}, {@code workers},
 *       {@code status}, {@code control}, {@code requests}, {@code messages}, {@code transport}, {@code crypto}.
 * </ol>
 */
package org.mfsha.agent;
