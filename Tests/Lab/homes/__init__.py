"""Linked homes, DNS failover, tunnels and routers."""
