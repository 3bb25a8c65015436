import NIOCore
import NIOHPACK

@testable import WebServer

extension FuzzTarget {
    /// HPACK blocks of one connection, each after a byte with its length. swift-nio-http2's decoder must find the same fields.
    static let headerBlocks = FuzzTarget("header-blocks", maxLength: 600) {
        var encoder = HPACKEncoder(allocator: ByteBufferAllocator())
        let lists: [HPACKHeaders] = [
            [":method": "GET", ":path": "/a?b", "cookie": "Größe={~}", "x-mine": "1"],
            ["cookie": "Größe={~}", "x-mine": "2"],
        ]
        let blocks = lists.flatMap { list -> [UInt8] in
            var block = ByteBuffer()
            try? encoder.encode(headers: list, to: &block)
            return [UInt8(block.readableBytes)] + block.readableBytesView
        }
        return [blocks, [9, 0x3F, 0x20, 0x40, 1, 0x61, 2, 0xF6, 0xDF, 0xBE]]
    } check: { bytes throws(Violation) in
        var decoder = WebServer.HPACKDecoder(maxListSize: 1 << 20)
        var referenceDecoder = NIOHPACK.HPACKDecoder(
            allocator: ByteBufferAllocator(), maxDynamicTableSize: 4096, maxHeaderListSize: 1 << 20)
        var input = ByteBuffer(bytes: bytes)
        while let length = input.readInteger(as: UInt8.self), var block = input.readSlice(length: Int(length)) {
            guard let list = try? decoder.decode(block) else { return }
            let fields = list.fields.map { (name: list.bytes[$0.name], value: list.bytes[$0.value]) }
            for field in fields { try checkRoundTrip(Array(field.value)) }
            // The reference decoder replaces invalid UTF-8, which changes the entry sizes in its dynamic table.
            let texts = fields.compactMap { field in
                String(validating: field.name, as: UTF8.self).flatMap { name in
                    String(validating: field.value, as: UTF8.self).map { [name, $0] }
                }
            }
            guard texts.count == fields.count, let theirs = try? referenceDecoder.decodeHeaders(from: &block) else {
                return
            }
            try require(texts == theirs.map { [$0.name, $0.value] }, "ours: \(texts), theirs: \(theirs)")
        }
    }

    /// The response headers of one connection, one field for two bytes. swift-nio-http2's decoder must get them back.
    static let responseBlocks = FuzzTarget("response-blocks", maxLength: 600) {
        [[0, 3, 5, 40, 0, 3, 10, 200, 15, 9, 5, 40, 16, 0, 0, 3]]
    } check: { bytes throws(Violation) in
        let names = ["etag", "x-mine", "access-control-allow-origin", "set-cookie"]
        var (table, input) = (HPACKEncoderTable(), InputReader(bytes))
        var decoder = NIOHPACK.HPACKDecoder(allocator: ByteBufferAllocator())
        while !input.isEmpty {
            let (kind, length) = (input.readNumber(below: 4 * names.count + 1), Int(input.readByte()))
            guard kind < 4 * names.count else {
                table.setLimit(length << 5)
                continue
            }
            // The first two have the shortest Huffman codes.
            let value = String(repeating: ["0", "a", "~", "ö"][kind / names.count], count: length)
            let fields = [(":status", "200"), (names[kind % names.count], value)]
            var block = ByteBuffer()
            table.startBlock(in: &block)
            table.write(HPACKResponseEncoder.encode(fields), to: &block)
            let decoded = (try? decoder.decodeHeaders(from: &block))?.map { [$0.name, $0.value] }
            try require(decoded == fields.map { [$0.0, $0.1] }, "sent: \(fields), decoded: \(decoded ?? [])")
        }
    }

    /// Checks that a value survives Huffman encoding and decoding.
    private static func checkRoundTrip(_ value: [UInt8]) throws(Violation) {
        var (encoded, decoded) = (ByteBuffer(), [UInt8]())
        Huffman.encode(value, to: &encoded)
        try require(encoded.readableBytes == Huffman.encodedSize(of: value), "another size of \(value)")
        let isValid = Huffman.decode(encoded.readableBytesUInt8Span, to: &decoded)
        try require(isValid && decoded == value, "not the same: \(value)")
    }
}
