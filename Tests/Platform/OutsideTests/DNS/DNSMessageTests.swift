import Testing
import Wire

@testable import Outside

/// The messages in hexadecimal were made with dnspython.
@Suite("DNS messages")
struct DNSMessageTests {
    private static let response = bytes(
        hex: """
            00078100000100020001000103575757076578616d706c65036f72670000100001c00c000500010000003c000603612e62c010
            c02d001000010000001e0008036f6e650374776fc010000200010000003c0005026e73c010c053001c00010000003c0010
            20010db8000000000000000000000001
            """)

    private func decode(_ bytes: [UInt8]) throws -> DNSMessage { try DNSTransport.Response(bytes).message }

    @Test("compressed names are read, in lower case and with unusual bytes escaped")
    func decoding() throws {
        let message = try decode(Self.response)
        #expect(message.questions == [.init(name: "www.example.org", kind: .txt)])
        #expect(message.canonicalName(of: "WWW.example.org.") == #"a\046b.example.org"#)
        #expect(message.recordSet(named: "www.example.org", type: .txt)?.values == ["onetwo"])
        #expect((message.authorities + message.additionals).map(\.value) == ["ns.example.org", "2001:db8::1"])
        #expect(try decode(DNSMessageEncoder.encode(message)) == message)
    }

    @Test("a message that is cut short or goes on is refused")
    func length() {
        for count in 0..<Self.response.count {
            #expect(throws: DecodeError.self) { try decode(Array(Self.response.prefix(count))) }
        }
        #expect(throws: DecodeError.trailingBytes) { try decode(Self.response + [0]) }
    }

    @Test("pointer loops and pointers past the end are refused", arguments: ["c00c", "0161c00c", "c0ff"])
    func pointers(name: String) {
        #expect(throws: DecodeError.badValue) { try decode(bytes(hex: "000781000001000000000000\(name)00010001")) }
    }

    @Test("an update has the prerequisites that make it a compare-and-swap")
    func update() throws {
        var update = DNSUpdate(zone: "example.org")
        update.add(DNSChange(name: "w.example.org", type: .txt, ttl: 5, values: ["new"], expected: ["old"]), ttl: 5)
        var expected = try decode(
            bytes(
                hex: """
                    000128000001000200020000076578616d706c65036f726700000600010177c00c000500fe000000000000c01d0010
                    0001000000000004036f6c64c01d001000ff000000000000c01d00100001000000050004036e6577
                    """))
        expected.id = update.message.id
        #expect(update.message == expected)
    }

    @Test(
        "TXT values survive quoting", arguments: ["", #"a "b" \c"#, "é\n", String(repeating: "é", count: 300)], [8, 10])
    func quoting(value: String, radix: Int) {
        #expect(TXTFormat.unquoted(TXTFormat.quoted(value, radix: radix), radix: radix) == value)
    }

    @Test(
        "a batch with an invalid name or value, or with a record set twice, is refused",
        arguments: [
            [DNSChange(name: "a&b.example.org", type: .a, ttl: 60, values: [])],
            [DNSChange(name: "a.*.example.org", type: .a, ttl: 60, values: [])],
            [DNSChange(name: "example.org", type: .a, ttl: 60, values: ["2001:db8::1"])],
            ["example.org", "Example.org."].map { DNSChange(name: $0, type: .a, ttl: 60, values: []) },
        ])
    func validation(changes: [DNSChange]) {
        #expect(throws: DNSProviderError.self) { try DNSChange.validate(changes) }
    }
}
