"""Web servers with the same files and the same certificate, each on the first processor alone."""

import os
import subprocess
import time
import urllib.error
import urllib.request

from bench.children import HarnessError
from bench.processes import PAGE, tree
from node import BRAMBLE, BRAMBLE_OLD


class Server:
    """A server that answers by HTTP at `port`, and by HTTPS at the next one."""

    name = ""
    # What is asked for the version, and the settings, with the folder and the ports in it.
    question: tuple[str, ...] = ()
    settings = ""
    processor = 0
    # The size of its answer for /1k.bin, by which one sees that it runs.
    probed_size = 1024
    start_timeout = 60

    def __init__(self, folder: str, port: int) -> None:
        self.folder, self.port = folder, port
        self.place = os.path.join(folder, self.name)
        os.makedirs(self.place, exist_ok=True)
        self.file = os.path.join(self.place, "settings")
        with open(self.file, "w", encoding="utf-8") as file:
            file.write(
                self.settings.replace("FOLDER", folder)
                .replace("PLACE", self.place)
                .replace("SECURE", str(port + 1))
                .replace("PORT", str(port))
            )
        with open(f"{self.place}/log", "wb") as log:
            self._process = subprocess.Popen(
                ["taskset", "-c", str(self.processor), *self.command()],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**os.environ, "HOME": self.place, "XDG_DATA_HOME": self.place},
            )
        self._wait()

    def command(self) -> list[str]:
        """How it is started; it must stay in the foreground."""
        raise NotImplementedError

    def _wait(self) -> None:
        end = time.monotonic() + self.start_timeout
        while time.monotonic() < end:
            try:
                with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/1k.bin", timeout=2) as answer:
                    if len(answer.read()) == self.probed_size:
                        return
            except (urllib.error.URLError, OSError):
                time.sleep(0.2)
        self.end()
        with open(f"{self.place}/log", encoding="utf-8", errors="replace") as log:
            raise HarnessError(f"{self.name} doesn't answer: {log.read()[-2000:]}")

    @property
    def pid(self) -> int:
        """The process that was started."""
        return self._process.pid

    @property
    def version(self) -> str:
        """What it says of itself."""
        done = subprocess.run(self.question, capture_output=True, text=True, check=False)
        return (done.stdout + done.stderr).strip().splitlines()[0]

    @property
    def memory(self) -> int:
        """How many bytes of memory it has, with its children."""
        total = 0
        for pid in tree(self.pid):
            with open(f"/proc/{pid}/statm", encoding="ascii") as file:
                total += int(file.read().split()[1]) * PAGE
        return total

    def end(self) -> None:
        """Ends it."""
        self._process.terminate()
        try:
            self._process.wait(20)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


class Bramble(Server):
    """A node of its own."""

    name = "bramble"
    program = BRAMBLE
    question = (program, "--version")
    settings = """[cluster]
key = "KEY"
[node]
name = "bench"
data = "PLACE/data"
control = "PLACE/socket"
[floating]
addresses = []
[site]
directory = "FOLDER/site"
[http]
port = PORT
[https]
port = SECURE
certificate = "FOLDER/cert.pem"
key = "FOLDER/key.pem"
[lights]
output = "off"
"""

    def command(self) -> list[str]:
        key = subprocess.run([BRAMBLE, "key", "new"], capture_output=True, text=True, check=True).stdout.split('"')[1]
        with open(self.file, "r+", encoding="utf-8") as file:
            text = file.read().replace("KEY", key)
            file.seek(0)
            file.write(text)
        return [self.program, "run", "--config", self.file]


class OldBramble(Bramble):
    """An earlier version, to show a regression within one run."""

    name = "old"
    program = BRAMBLE_OLD
    question = (program, "--version")
    # Both versions run in one network namespace.
    settings = Bramble.settings.replace("[cluster]\n", "[cluster]\nport = 7383\n")


class Nginx(Server):
    """One worker, as for one processor, with its memory for open files."""

    name = "nginx"
    question = ("nginx", "-v")
    settings = """daemon off; worker_processes 1; pid PLACE/pid; error_log stderr; user root;
events { worker_connections 4096; }
http {
  include /etc/nginx/mime.types; default_type application/octet-stream;
  access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000000; keepalive_timeout 60;
  open_file_cache max=10000 inactive=60s; open_file_cache_valid 60s; gzip on; gzip_types text/css text/plain;
  client_body_temp_path PLACE/a; proxy_temp_path PLACE/b; fastcgi_temp_path PLACE/c;
  uwsgi_temp_path PLACE/d; scgi_temp_path PLACE/e;
  server {
    listen PORT reuseport; listen SECURE ssl http2; root FOLDER/site;
    ssl_certificate FOLDER/cert.pem; ssl_certificate_key FOLDER/key.pem; ssl_protocols TLSv1.2 TLSv1.3;
    ssl_session_cache shared:SSL:10m;
    location /packed/ { gzip off; gzip_static on; }
  }
}
"""

    def command(self) -> list[str]:
        return ["nginx", "-p", self.place, "-c", self.file]


class Lighttpd(Server):
    """With compression as it comes."""

    name = "lighttpd"
    question = ("lighttpd", "-v")
    settings = """server.document-root = "FOLDER/site"
server.port = PORT
server.modules = ("mod_openssl", "mod_deflate")
server.max-keep-alive-requests = 1000000
deflate.mimetypes = ("text/html")
deflate.allowed-encodings = ("gzip")
$SERVER["socket"] == ":SECURE" { ssl.engine = "enable" ssl.pemfile = "FOLDER/cert.pem" ssl.privkey = "FOLDER/key.pem" }
"""

    def command(self) -> list[str]:
        return ["lighttpd", "-D", "-f", self.file]


class Caddy(Server):
    """As its manual shows a file server."""

    name = "caddy"
    question = ("caddy", "version")
    settings = """{
  admin off
  auto_https off
  default_sni 127.0.0.1
}
http://127.0.0.1:PORT {
  root * FOLDER/site
  encode gzip
  file_server
}
https://127.0.0.1:SECURE {
  tls FOLDER/cert.pem FOLDER/key.pem
  root * FOLDER/site
  encode gzip
  file_server
}
"""

    def command(self) -> list[str]:
        return ["caddy", "run", "--config", self.file, "--adapter", "caddyfile"]


class H2O(Server):
    """One thread, as for one processor."""

    name = "h2o"
    question = ("h2o", "--version")
    settings = """num-threads: 1
user: root
listen: PORT
listen:
  port: SECURE
  ssl:
    certificate-file: FOLDER/cert.pem
    key-file: FOLDER/key.pem
    ocsp-update-interval: 0
hosts:
  default:
    paths:
      /:
        file.dir: FOLDER/site
        compress: [gzip]
      /packed:
        file.dir: FOLDER/site/packed
        file.send-compressed: ON
"""

    def command(self) -> list[str]:
        return ["h2o", "-c", self.file]


class Ceiling(Server):
    """No web server: `ceiling.c`, which answers every read with one file."""

    name = "ceiling"

    def __init__(self, folder: str, port: int, path: str) -> None:
        self.path = f"{folder}/site{path}"
        self.probed_size = os.path.getsize(self.path)
        super().__init__(folder, port)

    def command(self) -> list[str]:
        source, program = os.path.join(os.path.dirname(__file__), "ceiling.c"), f"{self.place}/ceiling"
        subprocess.run(["gcc", "-O2", "-Wall", "-Werror", "-o", program, source], check=True)
        return [program, str(self.port), self.path]


SERVERS: list[type[Server]] = [Bramble, *([OldBramble] if BRAMBLE_OLD else []), Nginx, Lighttpd, Caddy, H2O]
