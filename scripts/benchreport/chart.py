"""Draws the charts as SVG."""
from html import escape
from statistics import median

from . import registration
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


def draw_throughput(data):
    """Returns the metadata job's speed over time, with one panel per cell. Each line shows the trial with the median speed."""
    title = "Speed of a sequential job across a takeover, relative to the time before"
    colors = dict(zip(registration.VARIANTS, ("#8c959f", "#0969da")))
    left, right, panel_height, top_percent = 70, WIDTH - 25, 100, 150
    cells = sorted((c for c in data.of_kind("registration") if c.parameters["activity"] == "jobs"), key=lambda c: c.parameters["chunkservers"])
    lines = {
        (cell.name, variant): registration.relative_speeds(
            sorted(cell.values(variant), key=lambda result: registration.speed(result, "metadata"))[len(cell.trials) // 2], "metadata")
        for cell in cells for variant in colors
    }
    steps = max(map(len, lines.values()), default=1)
    scale, bottom = (right - left) / steps, 35
    parts = [text(20, 30, title, ' font-weight="bold" font-size="16"')]
    for cell in cells:
        parts.append(text(left, bottom + 30, f"{cell.parameters['chunkservers']} chunkservers", ' font-weight="bold"'))
        for index, (variant, color) in enumerate(colors.items()):
            parts.append(text(300 + 130 * index, bottom + 30, f"{variant}: {registration.median_speed(cell, variant):.0f} %", f' fill="{color}"'))
        bottom += panel_height + 35
        for percent in (0, 50, 100):
            y = round(bottom - panel_height * percent / top_percent)
            parts += [f'<path d="M{left} {y}H{right}" stroke="#d1d9e0"/>', text(left - 8, y + 5, f"{percent} %", ' text-anchor="end"')]
        for variant, color in colors.items():
            points = (f"{left + scale * (step + 0.5):.0f},{bottom - panel_height * min(percent / top_percent, 1):.0f}"
                      for step, percent in enumerate(lines[cell.name, variant]))
            parts.append(f'<polyline points="{" ".join(points)}" fill="none" stroke="{color}" stroke-width="2"/>')
    for step in range(registration.BASELINE_STEPS, steps, 10):
        second = (step - registration.BASELINE_STEPS) * registration.STEP_MS // 1000
        parts.append(text(left + scale * step, bottom + 20, f"{second} s" if second else "host lost", ' text-anchor="middle"'))
    return image(title, bottom + 35, parts)
