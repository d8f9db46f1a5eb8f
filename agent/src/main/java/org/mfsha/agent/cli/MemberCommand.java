package org.mfsha.agent.cli;

import picocli.CommandLine.Command;

@Command(
        name = "member",
        description = "Add or remove a node without interrupting the service.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {MemberAddCommand.class, MemberRemoveCommand.class})
final class MemberCommand {}
