"""Sources, webhooks and mirrors."""
