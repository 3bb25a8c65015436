"""The web server: HTTP/1.1, HTTP/2, limits, private pages and logs."""
