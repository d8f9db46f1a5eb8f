"""Generates the tables and charts of docs/benchmarks.md for bin/bench-report.

labels       names and colors of tools, cases, takeover phases and settings
formatting   number formats and Markdown tables
results      aggregates the trials under full load and the overhead measurements (results.json)
targets      evaluates the performance targets
tables       tables for results.json
recovery     tables for the recovery benchmark (recovery*.json)
experiments  tables for `make losses`, `make demo-runs`, `make apps`, `make sizes` and the comparisons
figures      single values that the documents quote
charts       SVG charts, drawn with gnuplot
"""
