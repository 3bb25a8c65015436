"""Nobody waits for an app for ever."""

import pytest
from harness.programs import SETTINGS, running
from harness.raw_http import exchange
from lab import FLOATING
from namespace import ip


@pytest.mark.short
def test_an_answer_that_does_not_begin_or_go_on_is_given_up(single):
    with running(single, SETTINGS + 'answer_timeout = "4s"\nidle_timeout = "2s"\n'):
        assert single.http("/guestbook/?wait=100", timeout=40).status == 504
        request = b"GET /guestbook/?pieces=2&pause=100 HTTP/1.1\r\nHost: a\r\n\r\n"
        received = exchange(single.client, (FLOATING, 80), request, timeout=40)
        assert received.endswith(b"data: n1 0\n\n\r\n"), "without a last chunk, nobody takes it for whole"


def test_a_connection_that_is_not_accepted_is_given_up(single):
    with running(single) as (node, _):
        rules = "table inet t { chain c { type filter hook input priority 0; tcp dport 8000 drop; }; }"
        ip("netns", "exec", node.namespace, "nft", rules)
        assert single.http("/guestbook/", timeout=40).status == 503
