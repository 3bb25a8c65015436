"""A node that is a whole computer: the image for all cards in QEMU's `virt` machine, cabled to the lab's switch.

Each has a copy of the image as its card. QEMU ends at a reset, and starts again with what the firmware then loads from the card.
"""

import base64
import functools
import json
import os
import platform
import re
import socket
import subprocess
import threading
import time

import shell
from firmware import BOOT_OFFSET, Boot, Firmware
from lab import Lab
from namespace import ip
from node import PROJECT, NoAnswer, Status

# What QEMU's machines want of a card: a power of two.
CARD_SIZE = 4 << 30
SHELL = "bench.shell"
TRYBOOT = b"Restarting system with command '0 tryboot'"
# The lines of the chip that `virt` has (a PL061; line 3 is its power key), and where its levels are read.
LINES = {"green": 0, "yellow": 1, "red": 2}
LEVELS = 0x0903_03FC
# An emulated computer stands still for tenths of a second whenever the others of its kind want the processor, which is
# what a leader is replaced for. This interval fits that.
INTERVAL = 'interval = "500ms"'
# And on a busy machine it takes minutes to start what a Pi starts in a second: seconds until its systemd gives a service up.
PATIENCE = "systemd.default_timeout_start_sec=900"
# Address randomization and page table isolation defeat QEMU's caches. No test depends on them.
FAST_EMULATION = "mitigations=off kpti=0 nokaslr norandmaps"
# Of the timer that QEMU gives a Cortex-A72.
TIMER_HERTZ = 62_500_000


def slow_watchdog(seconds: int) -> str:
    """The kernel argument that overrides the daemon's watchdog timeout."""
    dropin = f"[Service]\nWatchdogSec={seconds}s\n"
    return "systemd.set_credential_binary=systemd.unit-dropin.bramble.service:" + base64.b64encode(dropin.encode()).decode()


def without_consoles(boot: Boot) -> str:
    """The kernel's command line without the consoles of a Pi."""
    return " ".join(word for word in boot.command_line.split() if not word.startswith("console="))


@functools.cache
def emulator() -> str:
    """The QEMU to run. Debian 12's is slower and can't boot a Pi's card, so a PC gets Debian 13's (Tests/System/emulator)."""
    if platform.machine() != "x86_64":
        return "qemu-system-aarch64"
    folder = os.path.join(PROJECT, ".build", "system", "emulator")
    subprocess.run([os.path.join(os.path.dirname(__file__), "emulator"), folder], check=True)
    return f"{folder}/qemu"


class Guest:
    """A guest: `index` counts from 1."""

    # Several guests that boot at once can keep a daemon from the CPU for longer than the unit's 10 s. They get 45, unless a test says more.
    watchdog_seconds = 0
    # Whether `reboot "0 tryboot"` reaches the firmware, as it does with Raspberry Pi's kernel and doesn't with Debian's.
    passes_tryboot = False
    # More for the kernel's command line.
    kernel_arguments = ""

    def __init__(self, lab: "Bench", index: int, image: str):
        self.lab, self.index = lab, index
        self.port = f"g{index}"
        self.directory = os.path.join(lab.directory, self.port)
        os.makedirs(self.directory)
        self.card = os.path.join(self.directory, "card.img")
        # How QEMU answers for it; a card that fails answers otherwise.
        self.drive = f"file={self.card},format=raw"
        self.mac = f"52:54:00:77:00:{index:02x}"
        self.process: subprocess.Popen | None = None
        # How often the firmware has started a kernel, and why it couldn't after a reset.
        self.starts = 0
        self.failure: Exception | None = None
        self._power = threading.Lock()
        self._is_on = False
        # Whether `status` has succeeded since the last start.
        self._has_answered: bool = False
        self.shell = shell.Shell(os.path.join(self.directory, "shell"))
        self.insert(image)
        ip("tuntap", "add", self.port, "mode", "tap", inside=lab.switch)
        ip("link", "set", self.port, "master", "br0", "up", inside=lab.switch)

    # The card, while the power is off

    def insert(self, path: str) -> None:
        """Puts a card in that was flashed with an image."""
        subprocess.run(["cp", "--sparse=always", path, self.card], check=True)
        os.truncate(self.card, CARD_SIZE)
        # In place of the line that shows the setting, and of the one behind it, if a card was customised for Wi-Fi.
        settings = re.sub(r"^#interval = .*(\ninterval = .*)?$", INTERVAL, self.read_boot("bramble.toml"), flags=re.MULTILINE)
        assert INTERVAL in settings
        self.write_boot("bramble.toml", settings)

    def read_boot(self, name: str) -> str:
        """A file of its first partition."""
        return subprocess.run(["mtype", "-i", f"{self.card}@@{BOOT_OFFSET}", f"::/{name}"], capture_output=True, text=True, check=True).stdout

    def write_boot(self, name: str, text: str) -> None:
        """Puts a file on its first partition."""
        source = os.path.join(self.directory, "file")
        with open(source, "w", encoding="utf-8") as file:
            file.write(text)
        subprocess.run(["mcopy", "-o", "-i", f"{self.card}@@{BOOT_OFFSET}", source, f"::/{name}"], check=True)

    # Power

    def load(self, tryboot: bool) -> Boot:
        """What the firmware starts."""
        return Firmware(self.card, self.directory).load(tryboot)

    def command(self, boot: Boot, memory: int) -> list[str]:
        """What plays this computer."""
        return [emulator(), "-M", "virt", "-cpu", "cortex-a72", "-smp", self.lab.processors, "-m", str(memory),
                "-dtb", self.lab.tree, "-kernel", boot.kernel, "-initrd", boot.initramfs,
                "-append", f"{without_consoles(boot)} {PATIENCE} {FAST_EMULATION} console=ttyAMA0 "
                + (f"{slow_watchdog(self.watchdog_seconds or 45)} " if self.watchdog_seconds or len(self.lab.guests) > 1 else "")
                + self.kernel_arguments + " " + shell.command_line("/dev/virtio-ports/" + SHELL),
                "-drive", f"if=none,id=card,{self.drive}", "-device", "virtio-blk-pci,drive=card",
                *self.wire(), "-device", f"virtio-net-pci,netdev=wire,mac={self.mac},romfile=",
                "-device", "virtio-serial-pci", *self.socket(), "-device", f"virtserialport,chardev=shell,name={SHELL}",
                "-chardev", f"file,id=console,path={self.serial},append=on", "-serial", "chardev:console"]

    def wire(self) -> list[str]:
        """Its cable to the switch."""
        return ["-netdev", f"tap,id=wire,ifname={self.port},script=no,downscript=no"]

    def socket(self) -> list[str]:
        """The near end of the shell's line."""
        return ["-chardev", f"socket,id=shell,path={self.shell.path},server=on,wait=off"]

    @property
    def serial(self) -> str:
        """Where the kernel's console is kept."""
        return os.path.join(self.directory, "serial.log")

    def start(self, *options: str, memory: int = 512) -> None:
        """Gives it power. With the option -no-reboot, it stays off after a reset."""
        with self._power:
            self._is_on = True
            self.shell.close()
            open(self.serial, "wb").close()
            self._launch(options, memory, tryboot=False)
        self.shell.connect()

    def _launch(self, options: tuple[str, ...], memory: int, tryboot: bool) -> None:
        for name in ("shell", "qmp", "events"):
            if os.path.exists(os.path.join(self.directory, name)):
                os.unlink(os.path.join(self.directory, name))
        inside = ["nsenter", f"--net=/run/netns/{self.lab.switch}", "--"]
        with open(os.path.join(self.directory, "qemu.log"), "ab") as log:
            command = [*inside, *self.command(self.load(tryboot), memory), "-accel", "tcg,thread=multi,tb-size=1024", "-display", "none",
                       "-monitor", "none", "-no-reboot", "-qmp", f"unix:{self.directory}/qmp,server=on,wait=off",
                       "-qmp", f"unix:{self.directory}/events,server=on,wait=off", *options]
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, start_new_session=True)
        self.starts += 1
        self._has_answered = False
        end = time.monotonic() + 120
        events = socket.socket(socket.AF_UNIX)
        while events.connect_ex(os.path.join(self.directory, "events")) != 0:
            if time.monotonic() > end or self.process.poll() is not None:
                with open(os.path.join(self.directory, "qemu.log"), encoding="utf-8") as log:
                    raise AssertionError(f"QEMU does not start: {log.read()}")
            time.sleep(0.05)
        threading.Thread(target=self._restart_after_reset, args=(self.process, events, options, memory), daemon=True).start()

    def _restart_after_reset(self, process: subprocess.Popen, events: "socket.socket", options: tuple[str, ...], memory: int) -> None:
        offset = os.path.getsize(self.serial)
        try:
            with events, events.makefile() as lines:
                lines.readline()
                events.sendall(b'{"execute": "qmp_capabilities"}')
                is_reset = any("guest-reset" in line for line in lines)
        except OSError:
            return
        process.wait()
        with self._power:
            if not (is_reset and self._is_on and self.process is process) or "-no-reboot" in options:
                return
            with open(self.serial, "rb") as console:
                console.seek(offset)
                tryboot = self.passes_tryboot and TRYBOOT in console.read()
            try:
                self._launch(options, memory, tryboot)
                self.shell.hold()
            except (AssertionError, OSError) as error:
                self.failure = error

    def boot(self, timeout: float = 600) -> None:
        """Waits until it has booted, as far as systemd has anything to do."""
        self.lab.wait_until(self.shell.is_there, f"{self.port} has a shell", timeout)
        self.lab.wait_until(lambda: self.run("systemctl is-system-running --wait", timeout) in ("running", "degraded"),
                            f"{self.port} has booted", timeout)

    def kill(self) -> None:
        """Takes its power away."""
        with self._power:
            self._is_on = False
            if self.process and self.process.poll() is None:
                self.process.kill()
                self.process.wait()
        self.shell.close()

    def monitor(self, command: str, **arguments: object) -> object:
        """Asks QEMU for something: the name of a QMP command, and what it takes."""
        with socket.socket(socket.AF_UNIX) as line:
            line.settimeout(20)
            line.connect(os.path.join(self.directory, "qmp"))
            answers = line.makefile()
            answers.readline()
            for execute, given in (("qmp_capabilities", {}), (command, arguments)):
                line.sendall(json.dumps({"execute": execute, "arguments": given}).encode())
                answer = json.loads(answers.readline())
                while "event" in answer:
                    answer = json.loads(answers.readline())
            if "error" in answer:
                raise AssertionError(f"QEMU: {command}: {answer['error']}")
            return answer["return"]

    # Inside

    def run(self, command: str, timeout: float = 120) -> str:
        """Runs a command in the guest, and answers what it printed."""
        if self.failure:
            raise self.failure
        return self.shell.run(command, timeout)

    def status(self) -> Status:
        """Its own account of itself."""
        # The command's timeout of 3 s is meant for a real Pi. An emulated one that has just started can exceed it.
        for _ in range(1 if self._has_answered else 3):
            said = self.run("bramble status --json")
            if "answer: Connection timed out" not in said:
                break
        try:
            status = Status(json.loads(said))
        except json.JSONDecodeError:
            raise NoAnswer(said) from None
        self._has_answered = True
        return status

    def addresses(self) -> list[str]:
        """The IPv4 addresses that its kernel has on the wire."""
        return re.findall(r"inet (10\.77\.0\.\d+)/", self.run("ip -4 -o address show | grep -v wlan"))

    # From outside

    lines = LINES
    levels = LEVELS

    def lights(self) -> dict[str, bool]:
        """Which of the lines for the lights are high now, as the chip that QEMU plays has them."""
        said = self.monitor("human-monitor-command", **{"command-line": f"xp /1wx {self.levels:#x}"})
        levels = int(str(said).split(":")[1], 16)
        return {name: bool(levels >> line & 1) for name, line in self.lines.items()}

    def describe(self) -> str:
        console = ""
        if os.path.exists(self.serial):
            with open(self.serial, encoding="utf-8", errors="replace") as file:
                console = "\n".join("    " + line for line in file.read().splitlines()[-25:])
        if self.process is None or self.process.poll() is not None:
            return f"{self.port} is off ({self.failure or 'no power, or switched off'}); its console:\n{console}"
        said = self.run("systemctl --failed --no-legend; systemctl list-jobs; bramble status; journalctl -n 25 --no-pager", 30) if self.shell.is_there() else "(no answer)"
        return f"{self.port}:\n{said}\nits console:\n{console}"


class Bench(Lab):
    """A lab whose nodes are guests."""

    guest_type = Guest
    # Each check starts a process in the guest. Under emulation, a tight loop takes most of its CPU time.
    poll_interval = 2
    # How many times slower the guests' clocks run.
    dilation: int = 1

    def __init__(self, guests: int, path: str, processors: int | None = None):
        super().__init__(0)
        self.add_guests(guests, path, processors)

    def add_guests(self, guests: int, path: str, processors: int | None) -> None:
        """Cables so many, each with a copy of the image."""
        # Several with two each are slower than with one.
        self.processors = str(processors or (2 if guests == 1 else 1))
        self.tree = self._tree()
        self.guests = [self.guest_type(self, index + 1, os.path.abspath(path)) for index in range(guests)]

    def slow_clocks(self, dilation: int) -> None:
        """Call it before the guests start. A kernel that overestimates its timer's frequency has a slow clock."""
        self.dilation = dilation
        subprocess.run(["fdtput", self.tree, "/timer", "clock-frequency", str(TIMER_HERTZ * dilation)], check=True)

    def _tree(self) -> str:
        """The device tree of QEMU's `virt`, in which three lines of its chip have the names that the overlay gives to a Pi's."""
        path = os.path.join(self.directory, "tree.dtb")
        subprocess.run([emulator(), "-M", f"virt,dumpdtb={path}", "-cpu", "cortex-a72", "-smp", self.processors,
                        "-nodefaults", "-display", "none"], check=True,
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        names = [f"bramble-{name}" for name in LINES]
        subprocess.run(["fdtput", "-t", "s", path, "/pl061@9030000", "gpio-line-names", *names], check=True)
        return path

    def close(self) -> None:
        for guest in getattr(self, "guests", []):
            guest.kill()
        super().close()

    def describe(self) -> str:
        return "\n".join(guest.describe() for guest in self.guests)
