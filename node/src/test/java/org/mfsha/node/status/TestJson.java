package org.mfsha.node.status;

import java.util.Map;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** Parses JSON output without the rules of {@link RecordJson}, as an operator's script would. */
public final class TestJson {
    private TestJson() {}

    public static Map<String, Object> parseObject(String text) {
        return JsonMapper.shared().readValue(text, new TypeReference<>() {});
    }
}
