"""Draws the SVG charts of docs/benchmarks.md with gnuplot."""
import subprocess
import sys
from statistics import median

from .formatting import compact, seconds
from .labels import PHASE_COLORS, TOOL_COLORS
from .results import WORKLOADS

# Makes text and lines light if the viewer uses a dark color scheme.
DARK_MODE_STYLE = """<style>@media (prefers-color-scheme: dark) {
    [fill="black"] { fill: #f0f6fc } [stroke="black"] { stroke: #f0f6fc } }</style>
"""


def draw(file, title, height, commands, data):
    """Runs gnuplot and writes the chart to a file. `data` maps the name of each gnuplot data block to its lines."""
    blocks = "".join(f"${name} << EOD\n" + "\n".join(rows) + "\nEOD\n" for name, rows in data.items())
    script = f"""{blocks}
set terminal svg size 860,{height} font "system-ui,12" noenhanced
set title "{title}" offset 0,1
set border 0
set tics scale 0
set grid xtics lc rgb "#b0b8c0"
set style fill solid noborder
{commands}
"""
    try:
        svg = subprocess.run(["gnuplot"], input=script, stdout=subprocess.PIPE, text=True, check=True).stdout
    except FileNotFoundError:
        sys.exit("bench-report: gnuplot is not installed; run `apt-get install gnuplot-nox` or use --no-charts")
    file.write_text(svg.replace('<g id="gnuplot_canvas">', DARK_MODE_STYLE + '<g id="gnuplot_canvas">', 1))


def stall_chart(file, all_series):
    """Draws the metadata and data stalls of each tool, grouped by case and size. Writes no file without data."""
    tics, labels, group, y = [], [], None, 0
    # A bar is "x y xlow xhigh ylow yhigh [color]"; the marker for the worst value is the vector "x y dx dy".
    data = {"bars": [], "worst": [], "undetected": []}
    for series in all_series:
        if group != series.labels[:2]:
            group = series.labels[:2]
            position = f'at graph 0, first {y + 0.6} right offset -1,0 tc rgb "#6e7781"'
            labels.append(f'set label "{group[0]}, {group[1]} inodes" {position}')
            y += 1
        tics.append(f'"{series.tool}" {y + 0.5}')
        text = series.undetected_label
        if series.undetected:
            data["undetected"].append(f"1 {y} 0.03 {series.runs[0]['limit_ms'] / 1000} {y + 0.1} {y + 0.9}")
        else:
            text = " / ".join(seconds(median(series.stalls(workload))) for workload in WORKLOADS)
            for workload, low, transparency in (("metadata", y + 0.1, "0x00"), ("data", y + 0.5, "0x90")):
                ms = series.stalls(workload)
                color = transparency + TOOL_COLORS[series.tool][1:]
                data["bars"].append(f"1 {y} 0.03 {median(ms) / 1000} {low} {low + 0.35} {color}")
                data["worst"].append(f"{max(ms) / 1000} {low} 0 0.35")
        labels.append(f'set label "{text}" at graph 1.01, first {y + 0.5}')
        y += 1
    if not y:
        return
    plots = [
        "$bars using 1:2:3:4:5:6:7 with boxxyerror lc rgb variable notitle",
        "$worst with vectors nohead lt -1 lw 1.5 notitle",
        "$undetected with boxxyerror fs empty border rgb '#6e7781' dt 3 lc rgb '#6e7781' notitle",
    ]
    title = "Application stalls in seconds (bar: median, line: worst)\\nupper bar: metadata; lower, pale bar: data"
    commands = f"""set lmargin 34
set rmargin 20
set logscale x
set xrange [0.03:100]
set yrange [{y}:0]
set xtics ("0.1 s" 0.1, "1 s" 1, "10 s" 10, "100 s" 100)
set ytics ({", ".join(tics)})
{chr(10).join(labels)}
plot {", ".join(plot for plot, rows in zip(plots, data.values()) if rows)}"""
    draw(file, title, 90 + 22 * y, commands, data)


def takeover_chart(file, all_series):
    """Draws the phases of mfsha's takeovers. Writes no file without data.

    The bars begin at the start of the takeover. The time before it (the phase "notice") appears only in the label,
    because its order of magnitude differs between cases.
    """
    bars, tics, labels = {}, [], []
    shown = [series for series in all_series if series.tool == "mfsha" and series.phases]
    for y, series in enumerate(shown):
        x = 0
        for name, ms in series.phases.items():
            if name != "notice":
                bars.setdefault(name, []).append(f"{x} {y} {x} {x + ms} {y - 0.3} {y + 0.3}")
                x += ms
        start = compact(series.phases.get("notice", 0))
        tics.append(f'"{series.labels[0]}, {series.labels[1]} (starts after {start})" {y}')
        labels.append(f'set label "{compact(x)}" at {x}, {y} offset 0.5,0')
    if not shown:
        return
    data = {f"phase{i}": rows for i, rows in enumerate(bars.values())}
    styles = [f'lc rgb "{PHASE_COLORS.get(name, "#6e7781")}" title "{name}"' for name in bars]
    commands = f"""set lmargin 44
set rmargin 30
set key outside right center vertical Left reverse samplen 1
set xrange [0:*]
set xtics 50
set yrange [{len(shown) - 0.5}:-0.5]
set ytics ({", ".join(tics)})
{chr(10).join(labels)}
plot {", ".join(f"${name} with boxxyerror {style}" for name, style in zip(data, styles))}"""
    title = "Phases of an mfsha takeover: milliseconds since its start (medians)"
    draw(file, title, 90 + 26 * len(shown), commands, data)
