package org.mfsha.cli.commands;

import java.time.Duration;
import java.util.Locale;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RiskRule;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        description = "Change a key of mfsha.cfg on all nodes, and reload that file. Only keys marked [reload] can be "
                + "changed this way. If any node is unreachable or refuses the value, nothing is changed. Each node "
                + "saves its previous file as mfsha.cfg.old.")
final class SetCommand extends AgentCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Parameters(paramLabel = "KEY=VALUE", description = "the setting; an empty value restores the default")
    private String setting;

    @Option(
            names = {"-n", "--dry-run"},
            description = "only check whether all nodes would accept the change")
    private boolean dryRun;

    @Option(names = "--json", description = "print `key`, `value` and `nodes` as JSON")
    private boolean json;

    @Mixin
    private OutageOption outage;

    @Override
    public Integer call() throws CommandException {
        int separator = setting.indexOf('=');
        if (separator < 0) {
            throw usageError("expected KEY=VALUE, for example ARCHIVE_KEEP_DAYS=60");
        }
        String key = setting.substring(0, separator).strip().toUpperCase(Locale.ROOT);
        String value = setting.substring(separator + 1).strip();
        if (ConfigReader.selectsStrict(key, value)) {
            RiskRule current = agent.risks();
            outage.check(new RiskRule(current.status(), current.external(), true).risksOfApplying());
        }
        Api.KeySet result = agent.request(Api.SET, new Api.SetKey(key, value, dryRun), TIMEOUT);
        String effect = (dryRun ? " would be " : " is now ") + (value.isEmpty() ? "unset" : value);
        out().println(json ? RecordJson.pretty(result) : key + effect + " on " + String.join(", ", result.nodes()));
        return ExitStatus.OK;
    }
}
