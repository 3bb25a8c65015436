"""Conditions: real faults are reported, and set-ups that work are not."""
