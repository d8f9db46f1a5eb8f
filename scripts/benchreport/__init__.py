"""Implements scripts/bench-report: `results` reads the raw data, and `figures` and `tables` present it."""
