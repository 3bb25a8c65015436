"""A clock that counts as synchronized, and ranges of hours around the current time."""

import time

# A systemd-timesyncd that has set the clock, as far as a node can see.
WITH_THE_TIME = ("unshare", "--mount", "sh", "-ec", "mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/timesync; "
                 "touch /run/systemd/timesync/synchronized; exec \"$@\"", "sh")


def hours(before: int, after: int) -> str:
    """Quiet hours around this one, or elsewhere on the day, in UTC."""
    return "-".join(time.strftime("%H:%M", time.gmtime(time.time() + shift * 3600)) for shift in (before, after))
