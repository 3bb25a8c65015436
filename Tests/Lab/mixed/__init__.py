"""Clusters of this version and an earlier one, which BRAMBLE_OLD names."""
