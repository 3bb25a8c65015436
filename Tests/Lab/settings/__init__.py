"""The cluster's settings and shared files."""
