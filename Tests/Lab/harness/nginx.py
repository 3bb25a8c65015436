"""nginx in a network namespace, as the other one to ask."""

import os
import subprocess
import time
from typing import Self

from namespace import socket_in

# Debian's way, and what Bramble does without being told: clean addresses, the site's own page for what is missing,
# compressed text.
SETTINGS = """daemon off; worker_processes 1; pid PLACE/pid; error_log stderr; user root;
events { worker_connections 256; }
http {
  include /etc/nginx/mime.types; default_type application/octet-stream; charset utf-8;
  access_log off; sendfile on;
  gzip on; gzip_vary on; gzip_min_length 1024; gzip_types text/plain text/css application/json image/svg+xml;
  client_body_temp_path PLACE/a; proxy_temp_path PLACE/b; fastcgi_temp_path PLACE/c;
  uwsgi_temp_path PLACE/d; scgi_temp_path PLACE/e;
  server {
    listen PORT; root SITE; absolute_redirect off; error_page 404 /404.html;
    location / { try_files $uri $uri.html $uri/ =404; }
  }
}
"""


class Nginx:
    """Serves a folder at a port of a namespace, in a `with` statement."""

    def __init__(self, namespace: str, site: str, place: str, port: int = 80) -> None:
        self._namespace, self._port = namespace, port
        os.makedirs(place)
        settings = f"{place}/nginx.conf"
        with open(settings, "w", encoding="utf-8") as file:
            file.write(SETTINGS.replace("PORT", str(port)).replace("PLACE", place).replace("SITE", site))
        self._log = f"{place}/log"
        inside = ["nsenter", f"--net=/run/netns/{namespace}", "--"]
        with open(self._log, "wb") as log:
            self._process = subprocess.Popen(
                [*inside, "nginx", "-p", place, "-c", settings], stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def __enter__(self) -> Self:
        end = time.monotonic() + 60
        while not self._listens():
            if self._process.poll() is not None or time.monotonic() > end:
                with open(self._log, encoding="utf-8", errors="replace") as log:
                    raise AssertionError(f"nginx doesn't answer: {log.read()[-2000:]}")
            time.sleep(0.05)
        return self

    def _listens(self) -> bool:
        with socket_in(self._namespace, 2, 1) as wire:
            return wire.connect_ex(("127.0.0.1", self._port)) == 0

    def __exit__(self, *_: object) -> None:
        self._process.terminate()
        self._process.wait()
