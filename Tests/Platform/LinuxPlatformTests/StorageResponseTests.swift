import LinuxPlatform
import Testing

@Suite struct StorageResponseTests {
    private func block(_ text: String) -> [UInt8] {
        Array("status \(text)".utf8) + [UInt8](repeating: 0x20, count: StorageResponse.statusSize - 7 - text.utf8.count)
    }

    @Test(arguments: [1, 511, 512, 5000])
    func thePayloadEndsWhereTheStatusBegins(chunkSize: Int) throws {
        let payload = block("ok") + (0..<1000).map { UInt8($0 % 251) }
        let bytes = payload + block("ok changed")
        var response = StorageResponse()
        let received = stride(from: 0, to: bytes.count, by: chunkSize).flatMap {
            response.append(bytes[$0...].prefix(chunkSize))
        }
        #expect(received == payload)
        #expect(try response.finish() == "changed")
    }

    @Test func aFailureHasItsKindAndNoControlCharacters() {
        var response = StorageResponse()
        _ = response.append(block("full no\u{1b}room\n")[...])
        #expect(throws: StorageError(.full, "no room")) { try response.finish() }
    }

    @Test(arguments: [0, 300, 1111])
    func aResponseThatIsCutOffIsAFailure(count: Int) {
        var response = StorageResponse()
        _ = response.append(([UInt8](repeating: 0, count: 600) + block("ok")).prefix(count))
        #expect(throws: StorageError.self) { try response.finish() }
    }
}
