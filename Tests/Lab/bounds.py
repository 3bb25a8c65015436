"""How long a test may take."""

import ctypes
import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

import pytest


@contextmanager
def ends_within(seconds: float) -> Iterator[None]:
    """What hangs fails after so many seconds, and the other tests go on."""
    def over(*_: object) -> None:
        pytest.fail(f"no end after {seconds} s")

    # An xdist worker sometimes runs its tests on another thread, which can't take signals. An asynchronous exception
    # reaches that thread as soon as its current system call returns.
    if threading.current_thread() is not threading.main_thread():
        arguments = (ctypes.c_ulong(threading.get_ident()), ctypes.py_object(pytest.fail.Exception))
        timer = threading.Timer(seconds, ctypes.pythonapi.PyThreadState_SetAsyncExc, arguments)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
        return
    signal.signal(signal.SIGALRM, over)
    signal.setitimer(signal.ITIMER_REAL, seconds, 10)
    yield
    signal.setitimer(signal.ITIMER_REAL, 0)
