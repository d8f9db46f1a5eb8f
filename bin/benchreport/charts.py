"""Draws the SVG charts of docs/benchmarks.md with gnuplot."""
import hashlib
import subprocess
import sys
from statistics import median

from .formatting import compact, confidence_interval, inodes, seconds
from .labels import PHASE_COLORS, TOOL_COLORS
from .recovery import SMALL_CLUSTER
from .results import WORKLOADS

# Makes text and lines light if the viewer uses a dark color scheme.
DARK_MODE_STYLE = """<style>@media (prefers-color-scheme: dark) {
    [fill="black"] { fill: #f0f6fc } [stroke="black"] { stroke: #f0f6fc } }</style>
"""


def script(title, height, commands, data):
    """Returns a gnuplot script. `data` maps the name of each gnuplot data block to its lines."""
    blocks = "".join(f"${name} << EOD\n" + "\n".join(rows) + "\nEOD\n" for name, rows in data.items())
    return f"""{blocks}
set terminal svg size 860,{height} font "system-ui,12" noenhanced
set title "{title}" offset 0,1
set border 0
set tics scale 0
set grid xtics lc rgb "#b0b8c0"
set style fill solid noborder
{commands}
"""


def fingerprint(text):
    """Identifies a script within its chart. The rest of the file depends on the version of gnuplot."""
    return f"<!-- script {hashlib.sha256(text.encode()).hexdigest()} -->\n"


def is_current(file, text):
    return file.exists() and fingerprint(text) in file.read_text()


def draw(file, text):
    """Runs a gnuplot script and writes the chart to a file."""
    try:
        svg = subprocess.run(["gnuplot"], input=text, stdout=subprocess.PIPE, text=True, check=True).stdout
    except FileNotFoundError:
        sys.exit("bench-report: gnuplot is not installed; run `apt-get install gnuplot-nox` or use --no-charts")
    canvas = '<g id="gnuplot_canvas">'
    file.write_text(svg.replace(canvas, fingerprint(text) + DARK_MODE_STYLE + canvas, 1))


def scaling_chart(all_series):
    """Returns the script for the slowest operation after a host loss by number of files, or None without data."""
    points, sizes = {}, set()
    for series in all_series:
        if (series.data_set, series.case, series.size[1:]) == ("current", "host-loss", SMALL_CLUSTER[1:]):
            times = (median(series.slowest), *confidence_interval(series.slowest))
            points.setdefault(series.tool, []).append(f"{series.size[0]} " + " ".join(str(ms / 1000) for ms in times))
            sizes.add(series.size[0])
    if not points:
        return None
    styles = [f'lw 2 pt 7 lc rgb "{TOOL_COLORS[tool]}" title "{tool}"' for tool in points]
    data = {f"tool{i}": rows for i, rows in enumerate(points.values())}
    # The tools are drawn slightly apart, so that equal values do not hide each other.
    plots = [f"$tool{i} using ($1 * {1 + 0.06 * i}):2:3:4 with yerrorlines {style}" for i, style in enumerate(styles)]
    commands = f"""set logscale xy
set grid xtics ytics
set key top left Left reverse
set xlabel "files, each with one chunk in two copies"
set xrange [{min(sizes) / 1.5}:{max(sizes) * 1.5}]
set yrange [0.5:*]
set xtics ({", ".join(f'"{inodes(size)}" {size}' for size in sorted(sizes))}) font ",11"
set ytics ({", ".join(f'"{time} s" {time}' for time in (1, 3, 10, 30, 100, 300))})
plot {", ".join(plots)}"""
    title = "Longest application stall after the loss of the master's host\\nmedian and confidence interval"
    return script(title, 440, commands, data)


def stall_chart(all_series):
    """Returns the script for the stalls of each tool, grouped by case and size, or None without data."""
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
        return None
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
    return script(title, 90 + 22 * y, commands, data)


def takeover_chart(all_series):
    """Returns the script for the phases of mfsha's takeovers, or None without data.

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
        return None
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
    return script(title, 90 + 26 * len(shown), commands, data)
