"""The soak and picture scripts, and tests of the benchmarks, the soak and the harness."""
