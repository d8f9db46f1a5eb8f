package org.mfsha.cli.commands;

import picocli.CommandLine.Mixin;

/** A command that needs the configuration file, and usually the agent, of this host. */
abstract class AgentCommand extends BaseCommand {
    @Mixin
    AgentOptions agent;
}
