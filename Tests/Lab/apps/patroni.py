"""PostgreSQL on the nodes of a lab, under Patroni: one member is the primary, and when it dies another takes over.

    with databases(lab) as cluster:
        cluster.query(lab.client, cluster.primary().address, POSTGRESQL, "select 1")

Each member listens on all addresses of its node: PostgreSQL on port 5432, Patroni's REST API on port 8008. Who is the
primary is decided through an etcd beside each member.
"""

import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator

from harness.waiting import wait_for
from lab import Lab
from node import NoAnswer, Node

POSTGRESQL = 5432
REST = 8008
ETCD, ETCD_PEERS = 2379, 2380
USER = "postgres"

# Seconds. A primary renews its lock every `loop_wait`, and another takes over when the lock is `ttl` old. Patroni 4
# accepts no lower `ttl`.
TIMES = {"ttl": 20, "loop_wait": 2, "retry_timeout": 5}


class Member:
    """PostgreSQL, Patroni and etcd on one node."""

    def __init__(self, lab: Lab, node: Node) -> None:
        self.node = node
        self._place = os.path.join(lab.directory, f"{node.name}-database")
        self._log = os.path.join(self._place, "log")
        self._settings = os.path.join(self._place, "patroni.json")
        self._process: subprocess.Popen | None = None
        own = f"http://{node.address}"
        peers = ",".join(f"{it.name}=http://{it.address}:{ETCD_PEERS}" for it in lab.nodes)
        self._etcd = (
            f"etcd --name {node.name} --data-dir etcd --initial-cluster {peers} "
            f"--listen-peer-urls {own}:{ETCD_PEERS} --initial-advertise-peer-urls {own}:{ETCD_PEERS} "
            f"--listen-client-urls {own}:{ETCD} --advertise-client-urls {own}:{ETCD} 2>etcd.log"
        )
        os.mkdir(self._place)
        shutil.chown(self._place, USER, USER)
        with open(self._settings, "w", encoding="utf-8") as file:
            json.dump(self._configuration(lab.nodes), file)

    def _configuration(self, nodes: list[Node]) -> dict:
        """Patroni's configuration; it reads YAML, and so JSON."""
        address = self.node.address
        return {
            "scope": "lab",
            "name": self.node.name,
            "restapi": {"listen": f"*:{REST}", "connect_address": f"{address}:{REST}"},
            "etcd3": {"hosts": [f"{node.address}:{ETCD}" for node in nodes]},
            "bootstrap": {
                # A new primary makes its slots a second late, and writes would wait for them.
                "dcs": {**TIMES, "postgresql": {"use_pg_rewind": True, "use_slots": False}},
                "initdb": [{"encoding": "UTF8"}, {"locale": "C.UTF-8"}],
            },
            "postgresql": {
                "listen": f"*:{POSTGRESQL}",
                "connect_address": f"{address}:{POSTGRESQL}",
                "data_dir": f"{self._place}/data",
                "bin_dir": binaries(),
                "authentication": {"superuser": {"username": USER}, "replication": {"username": USER}},
                "pg_hba": ["host all all samenet trust", "host replication all samenet trust"],
                "basebackup": [{"checkpoint": "fast"}],
                # A member that can't follow a new primary with what it has becomes a new copy of it.
                "remove_data_directory_on_rewind_failure": True,
                "remove_data_directory_on_diverged_timelines": True,
                "parameters": {
                    # A confirmed write is on two members, so that it outlives the primary.
                    "synchronous_standby_names": f"ANY 1 ({', '.join(node.name for node in nodes)})",
                    "wal_retrieve_retry_interval": "500ms",
                    # The nodes share the machine's files, and so the usual folder for sockets.
                    "unix_socket_directories": "",
                    "dynamic_shared_memory_type": "sysv",
                },
            },
        }

    def start(self) -> None:
        """Starts them, with the data that is there."""
        if self._process:
            raise RuntimeError(f"the database on {self.node.name} runs already")
        # When the first process of a PID namespace dies, the kernel kills all others in it. Their shared memory goes
        # with the IPC namespace.
        inside = ["nsenter", f"--net=/run/netns/{self.node.namespace}", "--"]
        apart = ["unshare", "--pid", "--fork", "--mount-proc", "--ipc", "--"]
        user = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "--"]
        with open(self._log, "ab") as log:
            self._process = subprocess.Popen(
                [*inside, *apart, *user, "sh", "-c", f"{self._etcd} & exec patroni {self._settings}"],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self._place,
                start_new_session=True,
                env={"PATH": os.environ["PATH"], "HOME": self._place, "LANG": "C.UTF-8"},
            )

    def kill(self) -> None:
        """Ends them at once, and returns when none of their processes is left."""
        while self._process and self._process.poll() is None:
            # The child of `unshare` is the first process of the namespace, and ends when all others have.
            pid = self._process.pid
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as children:
                for child in children.read().split():
                    os.kill(int(child), signal.SIGKILL)
            time.sleep(0.01)
        self._process = None

    def describe(self) -> str:
        """The end of what both printed."""
        if not os.path.exists(self._log):
            return f"database on {self.node.name}: never started"
        with open(self._log, encoding="utf-8", errors="replace") as log:
            return f"database on {self.node.name}:\n" + "".join(f"    {line}" for line in log.readlines()[-40:])


class Cluster:
    """The members on the nodes of a lab."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        # The user `postgres` must get through to its folders.
        os.chmod(lab.directory, 0o711)
        self._members = {node.name: Member(lab, node) for node in lab.nodes}

    def start(self, *nodes: Node) -> None:
        """Starts the members on these nodes, or on all."""
        for node in nodes or self._lab.nodes:
            self._members[node.name].start()

    def kill(self, *nodes: Node) -> None:
        """Ends PostgreSQL and Patroni without warning on these nodes, or on all. Whatever else runs there goes on."""
        for node in nodes or self._lab.nodes:
            self._members[node.name].kill()

    def primary(self) -> Node | None:
        """The node whose Patroni says that it has the primary, which may need another moment until it takes writes."""
        return next((node for node in self._lab.nodes if self._is(node, "primary")), None)

    def _is(self, node: Node, role: str) -> bool:
        try:
            return self._lab.http(f"/{role}", node.address, port=REST, timeout=2).status == 200
        except NoAnswer:
            return False

    def wait_formed(self) -> Node:
        """Waits until there is a primary that all other members follow, and answers its node."""

        def formed() -> Node | None:
            primary = self.primary()
            if not primary:
                return None
            followers = "select application_name from pg_stat_replication where state = 'streaming' order by 1"
            found = self.query(self._lab.client, primary.address, POSTGRESQL, followers).split()
            others = [node for node in self._lab.nodes if node is not primary]
            is_all = found == sorted(node.name for node in others) and all(self._is(node, "replica") for node in others)
            return primary if is_all else None

        return wait_for(self._lab, formed, "all databases follow one primary")

    @staticmethod
    def query(namespace: str, address: str, port: int, sql: str, timeout: float = 10) -> str:
        """What PostgreSQL answers to a client in a namespace: a line for each row, with | between columns.

        Raises NoAnswer when it can't be reached, refuses, or takes longer than `timeout` seconds.
        """
        inside = ["nsenter", f"--net=/run/netns/{namespace}", "--"]
        psql = [f"{binaries()}/psql", "-XqAt", "-h", address, "-p", str(port), "-U", USER, "-c", sql]
        environment = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8", "PGCONNECT_TIMEOUT": "5"}
        try:
            done = subprocess.run(
                [*inside, *psql],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=timeout,
                env=environment,
            )
        except subprocess.TimeoutExpired as error:
            raise NoAnswer(f"{address}:{port} took longer than {timeout:g} s: {sql}") from error
        if done.returncode != 0:
            raise NoAnswer(f"{address}:{port}: {done.stderr.strip()}")
        return done.stdout.strip()

    def describe(self) -> str:
        """What helps to see why a test failed."""
        return "\n".join(member.describe() for member in self._members.values())


def binaries() -> str:
    """The folder of the newest PostgreSQL. What Debian has on the PATH are wrappers for the machine's own databases."""
    return max(glob.glob("/usr/lib/postgresql/*/bin"), key=lambda path: int(path.split("/")[-2]))


@contextlib.contextmanager
def databases(lab: Lab) -> Iterator[Cluster]:
    """A member on each node, formed; nothing of them runs afterwards. The nodes themselves needn't."""
    cluster = Cluster(lab)
    try:
        cluster.start()
        cluster.wait_formed()
        yield cluster
    except BaseException:
        print(cluster.describe())  # pytest shows it with the failure
        raise
    finally:
        cluster.kill()
