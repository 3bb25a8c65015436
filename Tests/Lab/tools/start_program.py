"""Starts BRAMBLE as a node and gets its page. `make test-cross` runs this, for arm64 by emulation."""

from pathlib import Path

from lab import TEST_SITE, Lab


def main() -> None:
    with Lab(1, {"floating": {"addresses": []}}) as lab:
        (node,) = lab.nodes
        node.start()
        page = Path(TEST_SITE, "index.html").read_bytes()
        lab.wait_until(lambda: lab.http("/", node.address).body == page, "it serves its page", timeout=300)
        assert node.stop() == 0, node.log()
    print("the program starts, serves its page and stops")


if __name__ == "__main__":
    main()
