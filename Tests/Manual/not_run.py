"""The manual's blocks that no test runs, and why. When one changes, try it by hand, and update its checksum."""

from typing import NamedTuple


class NotRun(NamedTuple):
    """`page` and `words` name a block, as they do for `block`."""

    page: str
    words: str
    checksum: str
    reason: str


NOT_RUN = [
    NotRun("pis.md", "make build image", "12e1a637", "Takes over an hour. `make card-test` builds the same targets."),
    NotRun("pis.md", "make deb", "03027918", "Takes an hour. `make image` builds the same target."),
    NotRun("internet.md", "reverse_proxy", "5628e1c5", "A Caddyfile. Only the benchmarks install Caddy."),
    NotRun("commands.md", "histogram_quantile", "d1a103c8", "A query for Prometheus, which no suite installs."),
    NotRun("commands.md", "In the last 24 hours", "6fab6a9b", "Sample output, not a command."),
]
