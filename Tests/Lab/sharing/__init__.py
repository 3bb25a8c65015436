"""Connections that are spread over the nodes, and lost nodes."""
