"""The counter of instructions reads qemu-user's log, however it is split."""

import pytest
from bench.instructions import InstructionCounter

# From qemu-aarch64 7.2, shortened.
LOG = b"""----------------
IN: _start
0x002101a4:  d10043ff  sub      sp, sp, #0x10
0x002101a8:  b9000fff  str      wzr, [sp, #0xc]
0x002101b4:  540000ec  b.gt     #0x2101d0

Trace 0: 0x7f24ac000100 [0000000001009331/00000000002101a4/00000001/00000200] _start
----------------
IN: _start
0x002101cc:  54ffff6b  b.lt     #0x2101b8

Trace 0: 0x7f24ac0002c0 [0000000001009331/00000000002101cc/00000001/00000200] _start
Trace 12: 0x7f24ac000100 [0000000001009331/00000000002101a4/00000001/00000200] _start
Trace 0: 0x7f24ac0002c0 [0000000001009331/00000000002101cc/00000001/00000200] _start
Trace """


@pytest.mark.parametrize("size", [1, 50, 10_000])
def test_each_run_of_a_block_counts_for_its_thread(tmp_path, size):
    counter, rest = InstructionCounter(str(tmp_path / "log")), b""
    counter.start()
    for start in range(0, len(LOG), size):
        rest = counter.feed(rest + LOG[start : start + size])
    assert counter.stop() == {0: 5, 12: 3}
