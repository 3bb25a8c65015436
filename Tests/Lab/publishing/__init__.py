"""Publishing sites: hosts and uploads."""
