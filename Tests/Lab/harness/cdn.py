"""nginx as a CDN in the lab's Internet."""

from harness.internet import Internet

# As an origin group: the second origin only gets the requests that the first one fails.
CDN = """
daemon off; master_process off; pid {folder}/pid; error_log stderr;
events {{}}
http {{
  access_log off; client_body_temp_path {folder}/a; proxy_temp_path {folder}/b; fastcgi_temp_path {folder}/c;
  uwsgi_temp_path {folder}/d; scgi_temp_path {folder}/e;
  proxy_ssl_verify on; proxy_ssl_verify_depth 3; proxy_ssl_trusted_certificate {roots}; proxy_ssl_server_name on;
  proxy_connect_timeout 2s; proxy_http_version 1.1;
  server {{
    listen 443 ssl; ssl_certificate {certificate}; ssl_certificate_key {key};
    location / {{ proxy_pass https://home.example.org; proxy_intercept_errors on; error_page 502 503 504 = @cloud; }}
    location @cloud {{ proxy_pass https://cloud.example.org; }}
  }}
}}
"""


def start_cdn(internet: Internet, name: str) -> None:
    """Serves a name from home.example.org, or else from cloud.example.org. Each gets its own name in Host."""
    cdn = internet.add_host("cdn", name)
    certificate, key = internet.certificate(name)
    settings = CDN.format(folder=cdn.directory, roots=internet.trusted, certificate=certificate, key=key)
    cdn.start("nginx", "-p", cdn.directory, "-e", "stderr", "-c", cdn.write("nginx.conf", settings), port=443)
