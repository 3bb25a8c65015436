"""nginx on port 443 of a host in the lab's Internet, in front of a server that speaks plain HTTP."""

from pathlib import Path

from harness.internet_hosts import Host

SETTINGS = """
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
    log_format requests '$server_protocol $request_method $host$uri $status';
    access_log requests requests;
    client_body_temp_path body; proxy_temp_path proxy;
    fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    client_max_body_size 0;
    server {{
        listen 443 ssl http2;
        ssl_certificate {certificate};
        ssl_certificate_key {key};
        location / {{
            proxy_pass http://{address}:{port};
            proxy_http_version 1.1;
            proxy_set_header Host $http_host;
            proxy_set_header X-Forwarded-Proto https;
        }}
    }}
}}
"""


class TLSFront:
    """Passes requests on to `port` of the same host. It ends with the lab."""

    def __init__(self, host: Host, port: int) -> None:
        self.host, self.port = host, port

    def start(self, certificate: str, key: str) -> None:
        """Starts it with these files, in place of the one that runs."""
        while self.host.processes:
            process = self.host.processes.pop()
            process.kill()
            process.wait()
        settings = SETTINGS.format(certificate=certificate, key=key, address=self.host.address, port=self.port)
        path = self.host.write("nginx.conf", settings)
        self.host.start("nginx", "-e", "stderr", "-p", self.host.directory, "-c", path, port=443)

    @property
    def requests(self) -> list[str]:
        """The protocol, method, host with path, and status of each request."""
        return Path(self.host.directory, "requests").read_text(encoding="utf-8").splitlines()
