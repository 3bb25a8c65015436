"""Requests in a log: by default there is none, for writing wears out cards."""

import json
import os

import pytest


@pytest.mark.short
def test_requests_are_in_a_file_also_after_it_was_moved_away(single):
    node = single.nodes[0]
    path = os.path.join(node.directory, "access.log")
    node.configuration["http"] = {"access_log": path, "log_format": "json"}
    node.start()
    single.wait_formed()

    def logged(request: str) -> bool:
        if not os.path.exists(path):
            return False
        with open(path, encoding="utf-8") as file:
            return any(json.loads(line)["request"].startswith(request) for line in file)

    single.http('/first?x="')
    single.wait_until(lambda: logged('GET /first?x="'), "the request is logged")
    os.rename(path, path + ".1")
    single.http("/second")
    single.wait_until(lambda: logged("GET /second"), "the next one is in a new file")
    single.http("/last")
    node.stop()
    assert logged("GET /last"), "what was asked just before the end is there"


def test_a_log_that_cannot_be_written_is_no_reason_not_to_serve(single):
    node = single.nodes[0]
    node.configuration["http"] = {"access_log": "/nowhere/access.log"}
    node.start()
    single.wait_formed()
    single.wait_until(
        lambda: single.http("/").status == 200 and "/nowhere/access.log" in str(node.status().report["warnings"]),
        "the node says what is wrong",
    )
