"""A stand-in for Raspberry Pi's apt archive, with the names, dependencies, paths and hooks of its packages.

They follow RPi-Distro/firmware (raspi-firmware) and the package of kernel 6.18. Kernel and firmware are placeholders.
"""

import functools
import re
import subprocess
import threading
from collections.abc import Mapping
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from checkout import PROJECT

KERNEL, VERSION = "6.18.60+rpt-rpi-v8", "1:6.18.60-1+rpt1"
FIRMWARE = ["bootcode.bin", "LICENCE.broadcom"] + [
    name
    for variant in ("", "_cd", "_db", "_x", "4", "4cd", "4db", "4x")
    for name in (f"start{variant}.elf", f"fixup{variant}.dat")
]
BOARDS = ["2710-rpi-3-b", "2710-rpi-3-b-plus", "2710-rpi-zero-2-w", "2711-rpi-4-b", "2711-rpi-cm4", "2712-rpi-5-b"]
BOARDS += ["2711-rpi-400", "2712-rpi-500", "2712-rpi-cm5-cm5io"]
TREES = [f"bcm{board}.dtb" for board in BOARDS]
OVERLAYS = ["README", "overlay_map.dtb", "bcm2712d0.dtbo", "disable-bt.dtbo"]
OPTIONS = re.sub(r"#.*|\w+:", "", (PROJECT / "image/card/kernel-options").read_text()).split()
CONFIG = "".join(f"CONFIG_{name}=y\n" for name in OPTIONS)
# The nodes, labels and parameters of a real tree that the image refers to.
TREE_SOURCE = """/dts-v1/; / {
    gpio: gpio {}; i2c1: i2c {}; %s
    usb: usb { compatible = "brcm,bcm2708-usb"; status = "disabled"; };
    __overrides__ { watchdog; strict_gpiod; };
};"""

# Both hooks write nothing but copies, ignore other kernels, and want a mounted partition outside of a chroot.
HOOK = """#!/bin/sh -e
exec </dev/null >&2
ischroot || mountpoint -q /boot/firmware
. /etc/default/raspi-firmware
case $1 in *-rpi-v8) ;; *) echo "unsupported version ($1)"; exit 0 ;; esac
"""
KERNEL_HOOK = f"""{HOOK}
case $DEB_MAINT_PARAMS in *configure*) ;; *) exit 0 ;; esac
[ "${{KERNEL:-auto}}" = auto ] || exit 0
rsync -rt "/usr/lib/modules/$1/dtb/broadcom/" "/usr/lib/modules/$1/dtb/overlays" /boot/firmware/
cp "$2" /boot/firmware/kernel8.img
"""
INITRAMFS_HOOK = HOOK + '[ "${INITRAMFS:-auto}" != auto ] || cp "$2" /boot/firmware/initramfs8\n'
FIRMWARE_POSTINST = """#!/bin/sh -e
mkdir -p /boot/firmware/overlays
cp /usr/lib/raspi-firmware/* /boot/firmware/
DEB_MAINT_PARAMS=configure /etc/kernel/postinst.d/z50-raspi-firmware
"""
KERNEL_POSTINST = f"""#!/bin/sh -e
depmod {KERNEL}
linux-update-symlinks install {KERNEL} /boot/vmlinuz-{KERNEL}
DEB_MAINT_PARAMS="$*" run-parts --exit-on-error --arg={KERNEL} --arg=/boot/vmlinuz-{KERNEL} /etc/kernel/postinst.d
"""


def placeholders(folder: str, names: list[str]) -> dict[str, str]:
    return {f"{folder}/{name}": f"Raspberry Pi's {name}\n" for name in names}


def compiled(source: str) -> bytes:
    return subprocess.check_output(["dtc", "-q", "-@", "-I", "dts", "-O", "dtb"], input=source.encode())


def device_tree(name: str) -> bytes:
    """The 3B and the Zero 2 W have no PHY in their trees."""
    if "3-b-plus" in name:
        return compiled(TREE_SOURCE % "eth_phy: phy {};")
    return compiled(TREE_SOURCE % ("phy1: phy {};" if name.startswith(("bcm2711", "bcm2712")) else ""))


def d0_overlay() -> bytes:
    return compiled("/dts-v1/; /plugin/; &gpio { d0; };")


def add_package(
    archive: Path, name: str, version: str, depends: str = "", files: Mapping[str, str | bytes] | None = None
) -> None:
    """Builds a package into the archive's pool. Files in /etc are conffiles."""
    control = f"Package: {name}\nVersion: {version}\nArchitecture: arm64\nMaintainer: Ann\nDescription: stand-in\n"
    contents = dict(files or {})
    contents["DEBIAN/control"] = control + (f"Depends: {depends}\n" if depends else "")
    contents["DEBIAN/conffiles"] = "".join(f"/{path}\n" for path in contents if path.startswith("etc/"))
    tree = archive / "trees" / name
    for path, content in contents.items():
        data = content.encode() if isinstance(content, str) else content
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_bytes(data)
        (tree / path).chmod(0o755 if data.startswith(b"#!") else 0o644)
    (archive / "pool").mkdir(exist_ok=True)
    command: list[str | Path] = ["dpkg-deb", "--root-owner-group", "--build", tree, archive / "pool"]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def sign(archive: Path, origin: str) -> None:
    """Writes the lists, key.asc and key.gpg."""
    script = f"""
    export GNUPGHOME=$(mktemp -d); trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
    gpg --batch --passphrase '' --quick-gen-key Archive rsa2048 sign never
    gpg --export >key.gpg; gpg --armor --export >key.asc
    mkdir -p dists/trixie/main/binary-arm64
    apt-ftparchive packages pool >dists/trixie/main/binary-arm64/Packages
    release=$(apt-ftparchive release dists/trixie)
    printf 'Origin: {origin}\\nSuite: stable\\nCodename: trixie\\nComponents: main\\nArchitectures: arm64\\n%s\\n' \
      "$release" | gpg --digest-algo SHA512 --clearsign >dists/trixie/InRelease"""
    subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=archive, check=True)


def make_archive(archive: Path) -> None:
    modules = f"usr/lib/modules/{KERNEL}"
    kernel: dict[str, str | bytes] = {
        f"boot/vmlinuz-{KERNEL}": "Raspberry Pi's kernel\n",
        "DEBIAN/postinst": KERNEL_POSTINST,
        **{f"{modules}/modules.{name}": "" for name in ("order", "builtin", "builtin.modinfo")},
        **{f"{modules}/dtb/broadcom/{name}": device_tree(name) for name in TREES},
        **placeholders(f"{modules}/dtb/overlays", OVERLAYS),
        f"{modules}/dtb/overlays/bcm2712d0.dtbo": d0_overlay(),
    }
    firmware = {
        "etc/default/raspi-firmware": "#KERNEL=auto\n",
        "etc/kernel/postinst.d/z50-raspi-firmware": KERNEL_HOOK,
        "etc/initramfs/post-update.d/z50-raspi-firmware": INITRAMFS_HOOK,
        "DEBIAN/postinst": FIRMWARE_POSTINST,
        **placeholders("usr/lib/raspi-firmware", FIRMWARE),
    }
    wifi = placeholders("usr/lib/firmware/brcm", ["brcmfmac43436-sdio.bin"])
    add_package(archive, f"linux-base-{KERNEL}", VERSION, files={f"boot/config-{KERNEL}": CONFIG})
    needs = f"linux-base-{KERNEL}, kmod, linux-base, initramfs-tools | linux-initramfs-tool"
    add_package(archive, f"linux-image-{KERNEL}", VERSION, needs, kernel)
    add_package(archive, "linux-base-rpi-v8", VERSION, f"linux-base-{KERNEL}")
    add_package(archive, "linux-image-rpi-v8", VERSION, f"linux-base-rpi-v8, linux-image-{KERNEL} (= {VERSION})")
    add_package(archive, "raspi-firmware", "1:1.20260408-1", "dosfstools", firmware)
    add_package(archive, "firmware-brcm80211", "1:20241210-1+rpt4", files=wifi)
    # The image must have none of these. They are empty, so a build that takes one breaks.
    add_package(archive, "linux-image-rpi-2712", VERSION)
    for name in ("libc6", "initramfs-tools", "wpasupplicant"):
        add_package(archive, name, "9:1+rpt1")
    sign(archive, "Raspberry Pi Foundation")


def serve(archive: Path) -> tuple[ThreadingHTTPServer, str]:
    """Serves a folder on this machine until `shutdown`. Returns the server and its URL."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(SimpleHTTPRequestHandler, directory=archive))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server, f"http://127.0.0.1:{server.server_port}"
