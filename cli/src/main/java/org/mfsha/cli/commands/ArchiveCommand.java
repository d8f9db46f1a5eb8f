package org.mfsha.cli.commands;

import picocli.CommandLine.Command;

@Command(
        name = "archive",
        synopsisSubcommandLabel = "COMMAND",
        description =
                "List or verify the archive of metadata checkpoints and changelogs. Does not require a running agent.",
        subcommands = {ArchiveListCommand.class, ArchiveVerifyCommand.class})
final class ArchiveCommand {}
