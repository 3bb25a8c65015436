"""Damaged and missing files in the data folder."""
