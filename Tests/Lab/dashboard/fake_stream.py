"""Made-up reports for the dashboard's pages."""

import json

from harness.dashboard import Dashboard

# Like the real stream, it stays open and sends comments.
SCRIPT = """body => {
    const realFetch = fetch;
    window.fetch = async (url, options) => {
        if (!String(url).includes("/api/stream")) return realFetch(url, options);
        const stream = new ReadableStream({
            start: stream => stream.enqueue(body),
            pull: stream => new Promise(done => setTimeout(done, 300)).then(() => stream.enqueue(":\\n\\n")),
        });
        return new Response(stream.pipeThrough(new TextEncoderStream()));
    };
}"""


def condition(code: str, severity: str, page: str, title: str, **others: object) -> dict[str, object]:
    """An entry of the status's `conditions`, whose fix opens its page."""
    return {"code": code, "subject": "", "name": "", "severity": severity, "since_seconds": 300, "title": title,
            "details": "", "page": page, "fix": {"action": "open", "targets": [], "label": "Show it"},
            "dismissed": False} | others


def replace_stream(dashboard: Dashboard, **topics: object) -> None:
    """Reloads the page with a stream that has one value for each topic."""
    body = "".join(f"event: {topic}\ndata: {json.dumps(value)}\n\n" for topic, value in topics.items())
    dashboard.page.add_init_script(f"({SCRIPT})({json.dumps(body)})")
    dashboard.page.reload()
