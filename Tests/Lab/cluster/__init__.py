"""Membership, failover, addresses, lights, the button, Imager and commands."""
