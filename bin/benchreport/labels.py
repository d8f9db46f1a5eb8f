"""Maps the identifiers in the result files to the names and colors that the report shows."""

# The tools and cases appear in the report in the order given here.
TOOL_COLORS = {"how-to": "#9a6700", "keepalived": "#8250df", "mfsha-ucarp": "#1a7f37", "mfsha": "#0969da"}
CASES = {
    "host-loss": "host lost",
    "master-killed": "mfsmaster killed",
    "master-hung": "mfsmaster hung",
    "handover": "switchover",
}

# Related phases of a takeover share a hue.
PHASE_COLORS = {
    "prevote": "#8250df",
    "settling": "#8250df",
    "vote": "#c0a7ef",
    "catchup": "#0969da",
    "accept": "#83b4ec",
    "enter-epoch": "#1a7f37",
    "add-virtual-ip": "#8cbf9b",
    "append-takeover-entries": "#2da44e",
    "open-gate-to-listening": "#bc4c00",
    "announce": "#9a6700",
}

# The value of "replica" in results.json for a single mfsmaster whose changelog is not replicated.
NO_REPLICA = "none"

NOT_DETECTED = "not detected"
NOT_MEASURED = "Not measured yet.\n"

_SETTINGS = {"processors": "CPUs"}


def outcome_label(outcome):
    return NOT_DETECTED if outcome == "NOT_NOTICED" else outcome.lower().replace("_", " ")


def setting_label(key):
    """Returns the label for a key of the "about" object in a result file."""
    return _SETTINGS.get(key, key)


def target_label(met):
    """Returns the label for a target that was met (True), missed (False) or not measured (None)."""
    return "unknown" if met is None else "met" if met else "MISSED"
