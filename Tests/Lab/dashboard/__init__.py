"""The dashboard, its API and alerts."""
