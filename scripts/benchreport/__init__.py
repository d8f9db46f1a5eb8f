"""Implements scripts/bench-report: `cells` reads the raw data, and `figures`, `tables` and `chart` present it."""
