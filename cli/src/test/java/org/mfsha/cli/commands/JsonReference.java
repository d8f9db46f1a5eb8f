package org.mfsha.cli.commands;

import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.cli.manual.Page;
import org.mfsha.node.status.LostChangeList;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemJson;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.VerificationRun;

/** Generates the reference of the JSON output from the records and their Javadoc. */
final class JsonReference {
    private static final Path ROOT = Path.of(System.getProperty("mfsha.root"));
    private static final Pattern PARAMETER = Pattern.compile("@param (\\w+) (.*?)(?= @param |$)");

    private final List<Class<?>> records =
            new ArrayList<>(List.of(Status.class, TakeoverRecord.class, LostChangeList.class, VerificationRun.class));

    void describe(Page page) throws IOException {
        page.section("JSON output")
                .paragraph("With `--json`, `mfsha status` prints a Status, `history` "
                        + "a list of TakeoverRecord, `history --lost` a"
                        + " LostChangeList, and `verify` a VerificationRun. `doctor` prints `worst`"
                        + " (a severity or `none`), `findings` (a list of Problem), "
                        + "`silenced` (the findings that `SILENCED_FINDINGS` lists), "
                        + "`skipped` (the checks that had nothing to examine, with the reasons) and "
                        + "`passed` (the subjects of the other checks)."
                        + " An optional member is left out if it is empty. Times are in ISO 8601.");
        for (int index = 0; index < records.size(); index++) { // Describing a member can add a record.
            Class<?> named = records.get(index);
            Class<?> type = named == Problem.class ? ProblemJson.class : named;
            Map<String, String> texts = parameters(type);
            page.subsection(named.getSimpleName());
            for (RecordComponent member : type.getRecordComponents()) {
                page.item(member.getName(), name(member.getGenericType()) + texts.getOrDefault(member.getName(), ""));
            }
        }
    }

    private String name(Type type) {
        if (type instanceof ParameterizedType generic) {
            return (generic.getRawType() == List.class ? "list of " : "optional ")
                    + name(generic.getActualTypeArguments()[0]);
        }
        Class<?> plain = (Class<?>) type;
        if (plain == ProblemId.class) {
            return "[problem ID](problems.md)";
        }
        if (plain.isEnum()) {
            return Stream.of(plain.getEnumConstants())
                    .map(constant -> "`" + RecordJson.label((Enum<?>) constant) + "`")
                    .collect(Collectors.joining(", "));
        }
        if (plain.isRecord() && !records.contains(plain)) {
            records.add(plain);
        }
        return switch (plain.getSimpleName()) {
            case "int", "long", "Integer", "Long" -> "integer";
            case "String" -> "string";
            case "Instant" -> "time";
            case String other -> other;
        };
    }

    private static Map<String, String> parameters(Class<?> type) throws IOException {
        String name = type.getNestHost().getName();
        String source = Files.readString(
                ROOT.resolve(name.split("\\.", -1)[2], "src/main/java", name.replace('.', '/') + ".java"));
        int end = source.lastIndexOf("*/", source.indexOf("record " + type.getSimpleName() + "("));
        String comment = source.substring(source.lastIndexOf("/**", end), end)
                .replaceAll("\\s*\\n\\s*\\*?\\s*", " ")
                .replaceAll("\\{@\\w+ #?([^}]*)}", "`$1`");
        return PARAMETER
                .matcher(comment.strip())
                .results()
                .collect(Collectors.toMap(match -> match.group(1), match -> "; " + match.group(2)));
    }
}
