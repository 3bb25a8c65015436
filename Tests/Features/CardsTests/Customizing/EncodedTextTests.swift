import LinuxPlatform
import Testing
import Wire

@testable import Cards
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

@Suite("Texts as editors save them")
struct EncodedTextTests {
    private static let text = "[cluster]\r\n# Schlüssel für Küche 🍰\r\nport = 7400\r\n"

    private static func sixteen(_ text: String, isLittleEndian: Bool) -> [UInt8] {
        text.utf16.flatMap { unit in
            let bytes = [UInt8(unit >> 8), UInt8(truncatingIfNeeded: unit)]
            return isLittleEndian ? bytes.reversed() : bytes
        }
    }

    /// With and without a mark, in UTF-8 and in both orders of UTF-16.
    static let files: [[UInt8]] = ["", "\u{FEFF}"].flatMap { mark in
        let text = mark + Self.text
        return [Array(text.utf8), sixteen(text, isLittleEndian: true), sixteen(text, isLittleEndian: false)]
    }

    @Test("each is read, and written again as it was", arguments: files)
    func reads(bytes: [UInt8]) throws {
        let saved = try #require(EncodedText(bytes))
        #expect(saved.text == Self.text)
        #expect(saved.bytes == bytes)
    }

    @Test(
        "what is not certain is not guessed",
        arguments: [
            [0xFF, 0xFE, 0x61], [0xFE, 0xFF, 0xD8, 0x00], [0xFC, 0x3D], [0xC3], [0x61, 0x3D, 0x00, 0xFF],
        ] as [[UInt8]])
    func refuses(bytes: [UInt8]) { #expect(EncodedText(bytes) == nil) }

    @Test(
        "zero bytes alone make no UTF-16",
        arguments: [[0], [0, 0], [0x61, 0x00, 0x3D], [0x00, 0x0A, 0x0A, 0x00]] as [[UInt8]])
    func zeros(bytes: [UInt8]) { #expect(EncodedText(bytes)?.encoding == .utf8) }

    @Test("a file keeps its form and its line ends when a key is put into it", arguments: files)
    func keepsForm(bytes: [UInt8]) throws {
        let directory = try TemporaryFolder()
        let path = directory.file("bramble.toml")
        try TestFiles.write(bytes, to: path)
        #expect(ConfigurationFile(path).read().configuration?.cluster.port == 7400)
        let key = try ClusterKey(String(repeating: "ab", count: 32))
        try KeyInsertion.insert(key, intoFileAt: path)
        let saved = try #require(EncodedText(try WholeFile.read(path, limit: 4096)))
        let before = try #require(EncodedText(bytes))
        #expect(saved.encoding == before.encoding && saved.hasByteOrderMark == before.hasByteOrderMark)
        let line = "key = \"\(key.text)\"\r\n"
        #expect(saved.text == Self.text.replacing("[cluster]\r\n", with: "[cluster]\r\n" + line))
        #expect(ConfigurationFile(path).read().configuration?.cluster.sealingKeys?.newest == key)
    }

    @Test("so does that of a card", arguments: files)
    func card(bytes: [UInt8]) async throws {
        let directory = try TemporaryFolder()
        let path = directory.file("bramble.toml")
        try TestFiles.write(bytes, to: path)
        var customization = CardCustomization()
        customization.addresses = ["192.168.1.250"]
        _ = try await customization.apply(to: directory.path)
        let saved = try #require(EncodedText(try WholeFile.read(path, limit: 4096)))
        #expect(saved.encoding == EncodedText(bytes)?.encoding)
        #expect(saved.text == Self.text + "\r\n[floating]\r\naddresses = [\"192.168.1.250\"]\r\n")
    }
}
