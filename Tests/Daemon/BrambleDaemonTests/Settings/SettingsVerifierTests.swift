import Testing

@testable import BrambleDaemon

@Suite("The reason for an automatic undo")
struct SettingsVerifierTests {
    @Test("it has the first sentence of the fault, and the address once")
    func firstSentence() {
        let text = SettingsVerifier.explanation(for: "10.0.0.9", fault: "10.0.0.9 isn't here. Set another one")
        #expect(text == "no node can hold 10.0.0.9: it isn't here")
    }

    @Test("a long one is cut at a word")
    func cut() {
        let text = SettingsVerifier.explanation(for: "10.0.0.9", fault: String(repeating: "network ", count: 40))
        #expect(text.hasSuffix(" network …") && text.unicodeScalars.count <= 155)
    }
}
