"""The proxy, published programs and TCP services."""
