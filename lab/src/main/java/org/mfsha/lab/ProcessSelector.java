package org.mfsha.lab;

import org.mfsha.lab.system.HostProcess;

/** Selects processes on a host, for example as the targets of a fault. */
public interface ProcessSelector {
    /** Selects every process on the host. */
    ProcessSelector ALL = new Named("all");

    /** Selects only the agent's JVM, not the guard or mfsmaster. */
    ProcessSelector AGENT = new Named("agent");

    /** Selects mfsmaster, serving or standby, including the children that it forks to save metadata. */
    ProcessSelector MFSMASTER = new Named("mfsmaster");

    /** Returns whether this process on this host is selected. */
    boolean matches(Host host, HostProcess process);

    /** Selects processes by name: {@code all}, {@code agent}, or a program such as {@code mfsmaster}. */
    record Named(String name) implements ProcessSelector {
        @Override
        public boolean matches(Host host, HostProcess process) {
            return switch (name) {
                case "all" -> true;
                case "agent" ->
                    process.name().equals("java")
                            && process.arguments().contains("run")
                            && process.arguments()
                                    .contains(host.etc("mfsha.cfg").toString());
                default -> process.name().equals(name);
            };
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
