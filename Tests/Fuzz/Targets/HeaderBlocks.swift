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
            guard let fields = try? decoder.decode(block) else { return }
            try checkRoundTrip(fields)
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

    /// Checks that each field's value survives Huffman encoding and decoding.
    private static func checkRoundTrip(_ fields: [HPACKField]) throws(Violation) {
        for field in fields {
            var encoded = ByteBuffer()
            Huffman.encode(field.value, to: &encoded)
            try require(encoded.readableBytes == Huffman.encodedSize(of: field.value), "another size of \(field.value)")
            try require(encoded.withUnsafeReadableBytes(Huffman.decode) == field.value, "not the same: \(field.value)")
        }
    }
}
