import Testing
import Wire

@Suite("Blanks in typed text")
struct BlanksTests {
    @Test(
        "invisible characters around a name are removed",
        arguments: [0x80, 0xA0, 0xAD, 0x34F, 0x180E, 0x200D, 0x206F, 0x2800, 0x3164, 0xFEFF, 0xFFFC])
    func trimming(value: Int) throws {
        let blank = String(try #require(Unicode.Scalar(value)))
        #expect("\(blank) Ann \(blank)".trimmed == "Ann")
    }

    @Test("the end of an emoji stays, but makes no difference in a comparison", arguments: ["\u{FE0F}", "\u{E007F}"])
    func emoji(end: String) {
        #expect("❤\(end) ".trimmed == "❤" + end)
        #expect("my\u{A0}fam\(end)ily \(end)".foldingBlanks == "my family")
    }
}
