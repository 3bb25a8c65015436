import NIOCore
import Testing

@testable import WebServer

@Suite("HPACK")
struct HPACKTests {
    private static func block(_ hex: String) -> ByteBuffer {
        (try? ByteBuffer(plainHexEncodedBytes: hex)) ?? ByteBuffer()
    }

    private static func lines(_ list: HPACKFieldList) -> [String] {
        list.fields.map { String(decoding: list.bytes[$0.name] + ": ".utf8 + list.bytes[$0.value], as: UTF8.self) }
    }

    @Test("the requests of RFC 7541 C.4 are decoded, with the table and Huffman's code")
    func examples() throws {
        var decoder = HPACKDecoder(maxListSize: 1000)
        let first = [":method: GET", ":scheme: http", ":path: /", ":authority: www.example.com"]
        #expect(Self.lines(try decoder.decode(Self.block("828684418cf1e3c2e5f23a6ba0ab90f4ff"))) == first)
        #expect(
            Self.lines(try decoder.decode(Self.block("828684be5886a8eb10649cbf"))) == first + [
                "cache-control: no-cache"
            ])
        let third = try decoder.decode(Self.block("828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf"))
        #expect(Self.lines(third).suffix(2) == [":authority: www.example.com", "custom-key: custom-value"])
    }

    @Test("every byte survives encoding and decoding, also in long values")
    func bytes() throws {
        let values = [Array(UInt8(0x20)...0xFF), Array(repeating: UInt8(ascii: "a"), count: 300) + [0xF6], []]
        for value in values {
            var decoder = HPACKDecoder(maxListSize: 1000)
            let list = try decoder.decode(
                HPACKResponseEncoder.encode(200, ByteBuffer(bytes: "Set-Cookie: ".utf8 + value + [13, 10])))
            #expect(
                list.fields.last.map { Array(list.bytes[$0.line]) } == Array("set-cookie: ".utf8) + value + [13, 10])
        }
        var encoded = ByteBuffer()
        Huffman.encode(0...255, to: &encoded)
        var decoded: [UInt8] = []
        let isValid = Huffman.decode(encoded.readableBytesUInt8Span, to: &decoded)
        #expect(isValid && decoded == Array(0...255))
    }

    @Test("responses decode to the same fields with the encoder's table", arguments: [4096, 4095])
    func encoderTable(limit: Int) throws {
        var (table, decoder) = (HPACKEncoderTable(), HPACKDecoder(maxListSize: 10000))
        var lengths: [Int] = []
        for number in 0..<2000 {
            if number == 1000 { table.setLimit(limit) }
            let fields = [
                (":status", "200"), ("content-type", "text/html"), ("a", ""), ("etag", "\(number / 2 % 90)"),
                ("access-control-allow-origin", String(repeating: "0", count: number / 2 % 300)),
            ]
            var block = ByteBuffer()
            table.startBlock(in: &block)
            table.write(HPACKResponseEncoder.encode(fields), to: &block)
            #expect((block.readableBytesView.first == 0x20) == (limit < 4096 && number == 1000))
            #expect(Self.lines(try decoder.decode(block)) == fields.map { "\($0.0): \($0.1)" })
            lengths.append(block.readableBytes)
        }
        #expect(lengths[1] == 5)
        #expect(lengths[1000...].contains(5) == (limit == 4096))
    }

    @Test("a cookie stays a literal")
    func cookie() {
        var (table, block) = (HPACKEncoderTable(), ByteBuffer())
        let literal = HPACKResponseEncoder.encode([("set-cookie", "a=b")])
        for _ in 0..<2 { table.write(literal, to: &block) }
        #expect(block.readableBytes == 2 * literal.readableBytes)
    }

    @Test("the table evicts its oldest entries, and the rest keep their indexes")
    func eviction() throws {
        var decoder = HPACKDecoder(maxListSize: 1000)
        // A table of 70 bytes, and three entries of 34, 35 and 35.
        _ = try decoder.decode(Self.block("3f27" + "4001610131" + "400162023232" + "400163023333"))
        #expect(Self.lines(try decoder.decode(Self.block("bebf"))) == ["c: 33", "b: 22"])
        #expect(throws: HTTP2Error.self) { try decoder.decode(Self.block("c0")) }
    }

    @Test("an entry that is larger than the table empties it, and leaves no memory behind")
    func oversizedEntry() throws {
        var decoder = HPACKDecoder(maxListSize: 65536)
        // A small entry, and one with a value of 16,511 bytes.
        let list = try decoder.decode(
            Self.block("4001610131" + "4001627f808001" + String(repeating: "63", count: 16511)))
        #expect(list.fields.map(\.value.count) == [1, 16511])
        #expect(decoder.table.fields.isEmpty && decoder.table.bytes.capacity < 4096)
    }

    @Test(
        "broken blocks are refused",
        arguments: [
            "80", "be", "ffffffffffff7f", "3fe21f", "8220", "0001", "00016105", "0001618100", "00016182ffff",
            "00016184ffffffff",
        ])
    func broken(hex: String) {
        var decoder = HPACKDecoder(maxListSize: 1000)
        #expect(throws: HTTP2Error.self) { try decoder.decode(Self.block(hex)) }
    }
}
