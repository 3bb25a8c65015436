"""Socket.IO over long polling, whose sessions live in one process: `chat.py serve NAME`, `chat.py URL VISITOR…`."""

import asyncio
import json
import sys

import socketio
from aiohttp import ClientSession, web


def serve(name: str) -> None:
    """Answers the event `who` with the name."""
    server, app = socketio.AsyncServer(), web.Application()
    server.on("who", lambda _: name)
    server.attach(app)
    web.run_app(app, host="127.0.0.1", port=8000, print=None)


async def visit(url: str, visitor: str) -> str:
    """The name of the copy that held a whole session, or the error that ended it."""
    async with ClientSession(headers={"X-Forwarded-For": visitor}) as session:
        client = socketio.AsyncClient(reconnection=False, request_timeout=20, http_session=session)
        try:
            await client.connect(url, transports=["polling"], wait_timeout=20)
            return str([await client.call("who", timeout=20) for _ in range(5)][-1])
        except socketio.exceptions.SocketIOError as error:
            return repr(error)


async def visit_all(url: str, visitors: list[str]) -> None:
    """Prints the results of concurrent sessions."""
    print(json.dumps(await asyncio.gather(*(visit(url, visitor) for visitor in visitors))))


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(sys.argv[2])
    else:
        asyncio.run(visit_all(sys.argv[1], sys.argv[2:]))
