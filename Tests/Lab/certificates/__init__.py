"""HTTPS: the cluster's own certificates, the owner's, and those from ACME."""
