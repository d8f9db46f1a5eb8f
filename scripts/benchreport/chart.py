"""Draws the chart as SVG."""
from html import escape
from statistics import median

from .cells import NoData
from .figures import NOT_COMPARABLE, Figures

SIZES = {"10m": "10 million files", "1m": "1 million files", "20k": "20,000 files"}
TOOLS = {"mfsha": "mfsha", "how-to": "how-to (ucarp)", "keepalived": "keepalived"}
CELLS = [f"{tool}-host-loss-{size}" for size in SIZES for tool in TOOLS]
WIDTH, BAR_START, LONGEST_BAR, ROW = 680, 140, 450, 24


def text(x, y, content, attributes=""):
    return f'<text x="{x:.0f}" y="{y}"{attributes}>{escape(content)}</text>'


def draw(data):
    """Returns the chart. A cell without comparable data gets a note instead of a bar."""
    stalls, notes = {}, {}
    for name in CELLS:
        try:
            if cell := data.comparable(name):
                stalls[name] = median(cell.stalls())
            else:
                notes[name] = NOT_COMPARABLE
        except NoData:
            notes[name] = "not measured"
    bold, y = ' font-weight="bold"', 30
    title = "Slowest operation after the master's host fails (shorter is better)"
    parts = [text(20, y, title, bold + ' font-size="16"')]
    for size, heading in SIZES.items():
        y += ROW + 12
        parts.append(text(20, y, heading, bold))
        for tool, label in TOOLS.items():
            name, y = f"{tool}-host-loss-{size}", y + ROW
            parts.append(text(BAR_START - 10, y, label, ' text-anchor="end"'))
            if name in notes:
                parts.append(text(BAR_START, y, notes[name], ' fill="#59636e" font-style="italic"'))
                continue
            length = LONGEST_BAR * stalls[name] / max(1, *stalls.values())
            color = "#0969da" if tool == "mfsha" else "#8c959f"
            parts.append(f'<rect x="{BAR_START}" y="{y - 14}" width="{length:.1f}" height="18" fill="{color}"/>')
            parts.append(text(BAR_START + length + 8, y, Figures(data).compared_stall(name), bold * (tool == "mfsha")))
    return image(title, y + 20, parts)


def image(title, height, parts):
    # The background is opaque because an image cannot know the theme of the page that shows it.
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}"'
        ' font-family="Helvetica, Arial, sans-serif" font-size="14" fill="#1f2328">',
        f"<title>{escape(title)}</title>",
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="6" fill="#f6f8fa" stroke="#d1d9e0"/>',
        *parts,
        "</svg>\n",
    ])
