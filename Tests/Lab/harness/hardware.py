"""A Raspberry Pi's sensors for a lab node: ordinary files, mounted over sysfs in the daemon's own mount namespace."""

import os
from pathlib import Path

from node import Node

MOUNTS = ("sys/class", "sys/dev/block", "sys/fs/ext4", "sys/bus/platform/drivers", "proc/meminfo")
FILES = {
    "type": "sys/class/thermal/thermal_zone0/type",
    "temperature": "sys/class/thermal/thermal_zone0/temp",
    "other_sensor": "sys/class/hwmon/hwmon0/name",
    "voltage_sensor": "sys/class/hwmon/hwmon1/name",
    "voltage_alarm": "sys/class/hwmon/hwmon1/in0_lcrit_alarm",
    "throttled": "sys/bus/platform/drivers/raspberrypi-firmware/soc:firmware/get_throttled",
    "card_errors": "sys/fs/ext4/mmcblk0p3/errors_count",
    "memory": "proc/meminfo",
}
HEALTHY = {
    "type": "cpu-thermal",
    "temperature": "48300",
    "other_sensor": "cpu_thermal",
    "voltage_sensor": "rpi_volt",
    "voltage_alarm": "0",
    "throttled": "0",
    "card_errors": "0",
    "memory": "MemTotal:        1000000 kB\nMemFree:          100000 kB\nMemAvailable:     750000 kB",
}


class Hardware:
    """The sensors of a healthy Pi, or none at all. Start the node with `node.start(through=hardware.through)`."""

    def __init__(self, node: Node, has_sensors: bool = True) -> None:
        self.root = Path(node.directory) / "hardware"
        for mount in MOUNTS[:-1]:
            (self.root / mount).mkdir(parents=True)
        self.set(**(HEALTHY if has_sensors else {"memory": ""}))
        if has_sensors:
            device = os.stat(node.directory).st_dev
            link = self.root / f"sys/dev/block/{os.major(device)}:{os.minor(device)}"
            link.symlink_to("../../fs/ext4/mmcblk0p3")
        script = "".join(f'mount --bind "$0/{mount}" /{mount}; ' for mount in MOUNTS) + 'exec "$@"'
        self.through = ("unshare", "--mount", "--propagation", "private", "sh", "-ec", script, str(self.root))

    def set(self, **values: object) -> None:
        """Changes readings, by the names in FILES. The files are replaced, so the daemon never sees half of one."""
        for name, value in values.items():
            path = self.root / FILES[name]
            path.parent.mkdir(parents=True, exist_ok=True)
            path.with_suffix(".new").write_text(f"{value}\n", encoding="ascii")
            path.with_suffix(".new").replace(path)

    def was_memory_read(self) -> bool:
        """Whether the daemon has read the memory since the last call. It does so for each sample of its vitals."""
        path = self.root / FILES["memory"]
        was_read = path.stat().st_atime > 0
        os.utime(path, (0, 1))
        return was_read
