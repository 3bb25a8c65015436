import Testing
import Wire

@Suite("FNV-1a")
struct FNV1aTests {
    @Test("the 32-bit hash matches the reference vectors")
    func hash32() {
        #expect(FNV1a.hash32("".utf8) == 0x811C_9DC5)
        #expect(FNV1a.hash32("a".utf8) == 0xE40C_292C)
        #expect(FNV1a.hash32("foobar".utf8) == 0xBF9C_F968)
    }

    @Test("the 64-bit hash matches the reference vectors")
    func hash64() {
        #expect(FNV1a.hash64("".utf8) == 0xCBF2_9CE4_8422_2325)
        #expect(FNV1a.hash64("a".utf8) == 0xAF63_DC4C_8601_EC8C)
        #expect(FNV1a.hash64("foobar".utf8) == 0x8594_4171_F739_67E8)
    }
}
