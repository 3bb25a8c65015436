import Testing
import Wire

@Suite("Percent-decoding")
struct PercentDecodedTests {
    @Test("it decodes once, and a plus is a space only in a form")
    func decodes() {
        #expect(PercentDecoded("%c3%A9+%2B%2541".utf8).text == "é++%41")
        #expect(PercentDecoded("%c3%A9+%2B%2541".utf8, isForm: true).text == "é +%41")
        #expect(PercentDecoded("%ff".utf8).text == nil)
    }

    @Test("a malformed escape gives no text, and stays in the bytes", arguments: ["%", "a%4", "%4g", "%+5", "%-0"])
    func malformed(text: String) {
        let decoded = PercentDecoded(text.utf8)
        #expect(decoded.text == nil && decoded.bytes == Array(text.utf8))
    }
}
