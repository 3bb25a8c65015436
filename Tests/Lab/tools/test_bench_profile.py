"""The profiler's categories, and the trace of a real takeover."""

import pytest
from bench import cpu_profile, takeover_trace


@pytest.mark.parametrize(
    ("binary", "symbol", "category"),
    [
        ("[kernel.kallsyms]", "[k] chacha_permute", "kernel"),
        ("bramble", "[.] CNIOBoringSSL_aes_gcm_enc_update_vaes_avx2", "crypto"),
        ("bramble", "[.] fe_mul_impl", "crypto"),
        ("libcrypto.so.3", "[.] 0x0000000000004134", "crypto"),
        ("libc.so.6", "[.] malloc", "libc"),
        ("bramble", "[.] swift_retain", "Swift runtime"),
        ("bramble", "[.] swift::runtime::AccessSet::insert", "Swift runtime"),
        ("bramble", "[.] $s7NIOCore10ByteBufferV5clearyyF", "SwiftNIO"),
        ("bramble", "[.] $s9WebServer10BufferPoolC4take7NIOCore04ByteC0VyF", "own code"),
    ],
)
def test_samples_of_all_threads_are_summed_by_category(binary, symbol, category):
    profile = cpu_profile.parse(f" 7\tone   \t{binary}  \t{symbol}\n 3\ttwo   \t{binary}  \t{symbol}\n\n")
    assert profile.categories == {category: 10}
    assert profile.functions == {symbol[4:]: 10}
    assert cpu_profile.percentages(profile.threads) == {"one": 70, "two": 30}


def test_the_trace_has_the_steps_of_a_takeover_in_order(lab):
    for node in lab.nodes:
        # A busy machine must not let the heartbeat's timeout come before the lifeline closes.
        node.configuration["floating"]["interval"] = "1s"
    lab.start()
    times = takeover_trace.trace(lab, lab.wait_settled())
    closed, refused, announced = (times[step] for step in takeover_trace.STEPS)
    assert 0 < closed < refused < announced
