package org.mfsha.cli.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates the bash completion script, which completes commands, options after a {@code -}, and file names otherwise.
 */
public final class Completion {
    private Completion() {}

    /**
     * Returns the text of the script.
     *
     * @param root the top-level {@code mfsha} command
     */
    public static String render(CommandSpec root) {
        List<String> lines = new ArrayList<>();
        add(root, CommandsPage.externalElectionCommands(root).keySet().stream(), lines);
        return """
            # Completes mfsha's commands and options in bash.
            _mfsha() {
                local -A words=(
            %s    )
                local word=${COMP_WORDS[COMP_CWORD]} command=mfsha i
                for ((i = 1; i < COMP_CWORD; i++)); do
                    if [[ -n ${words["$command ${COMP_WORDS[i]}"]-} ]]; then command+=" ${COMP_WORDS[i]}"; fi
                done
                mapfile -t COMPREPLY < <(compgen -W "${words[$command]}" -- "$word")
                if [[ -z $word && ${COMPREPLY[0]-} == -* ]]; then COMPREPLY=(); fi
            }
            complete -o default -F _mfsha mfsha
            """.formatted(String.join("", lines));
    }

    private static void add(CommandSpec command, Stream<String> extraWords, List<String> lines) {
        List<String> words = Stream.of(
                        CommandsPage.visibleSubcommands(command).map(CommandSpec::name),
                        extraWords,
                        CommandsPage.options(command).stream().map(OptionSpec::longestName),
                        Stream.of("--help"))
                .flatMap(stream -> stream)
                .toList();
        lines.add("        ['" + command.qualifiedName() + "']='" + String.join(" ", words) + "'\n");
        CommandsPage.visibleSubcommands(command).forEach(subcommand -> add(subcommand, Stream.empty(), lines));
    }
}
