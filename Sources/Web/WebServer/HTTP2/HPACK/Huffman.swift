internal import NIOCore

/// HPACK's Huffman code (RFC 7541 §5.2). The code is canonical, so the code lengths define it.
enum Huffman {
    /// The code length of each byte, then of EOS (Appendix B).
    private static let lengths: [Int] = [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28,
        28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7,
        8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19,
        13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13,
        28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21,
        22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23,
        22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
        19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25,
        25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
    ]

    /// All codes of one length. They are consecutive, and in the order of their symbols.
    private struct Group {
        let length: Int
        let firstCode: UInt32
        let symbols: [Int]
    }

    private static let groups: [Group] = {
        var (groups, code): ([Group], UInt32) = ([], 0)
        for length in 1...30 {
            let symbols = lengths.indices.filter { lengths[$0] == length }
            if !symbols.isEmpty { groups.append(Group(length: length, firstCode: code, symbols: symbols)) }
            code = (code + UInt32(symbols.count)) << 1
        }
        return groups
    }()

    private static let codes: [UInt32] = {
        var codes = [UInt32](repeating: 0, count: lengths.count)
        for group in groups {
            for (offset, symbol) in group.symbols.enumerated() { codes[symbol] = group.firstCode + UInt32(offset) }
        }
        return codes
    }()

    /// A lookup table indexed by the next eight bits. Length 0 means a longer code. Covers letters and digits.
    private static let shortCodes: [(symbol: Int, length: Int)] = (0..<256).map { bits in
        decodeSymbol(UInt32(bits) << 24).flatMap { $0.length <= 8 ? $0 : nil } ?? (0, 0)
    }

    /// The symbol whose code starts at the highest bit.
    private static func decodeSymbol(_ bits: UInt32) -> (symbol: Int, length: Int)? {
        for group in groups {
            let offset = Int(bits >> (32 - group.length)) - Int(group.firstCode)
            if group.symbols.indices.contains(offset) { return (group.symbols[offset], group.length) }
        }
        return nil
    }

    /// Appends a decoded string to `output`. Returns false if it contains EOS, or its padding is longer than seven bits or
    /// not all ones.
    static func decode(_ input: Span<UInt8>, to output: inout [UInt8]) -> Bool {
        let shortCodes = shortCodes
        // `count` unread bits, aligned to the highest bit.
        var (bits, count, position): (UInt64, Int, Int) = (0, 0, 0)
        while true {
            while count <= 56, position < input.count {
                bits |= UInt64(input[position]) << (56 - count)
                (count, position) = (count + 8, position + 1)
            }
            if count < 8, bits == ~(UInt64.max >> count) { return true }
            let short = shortCodes[Int(bits >> 56)]
            guard let (symbol, length) = short.length > 0 ? short : decodeSymbol(UInt32(bits >> 32)), length <= count,
                let byte = UInt8(exactly: symbol)
            else { return false }
            output.append(byte)
            (bits, count) = (bits << length, count - length)
        }
    }

    /// The size of the encoded bytes.
    static func encodedSize(of bytes: some Sequence<UInt8>) -> Int {
        let lengths = lengths
        return (bytes.reduce(0) { $0 + lengths[Int($1)] } + 7) / 8
    }

    /// Appends the encoded bytes.
    static func encode(_ bytes: some Sequence<UInt8>, to output: inout ByteBuffer) {
        let (lengths, codes) = (lengths, codes)
        var (bits, count): (UInt64, Int) = (0, 0)
        for byte in bytes {
            bits = bits << lengths[Int(byte)] | UInt64(codes[Int(byte)])
            count += lengths[Int(byte)]
            while count >= 8 {
                count -= 8
                output.writeInteger(UInt8(truncatingIfNeeded: bits >> count))
            }
        }
        if count > 0 { output.writeInteger(UInt8(truncatingIfNeeded: bits << (8 - count)) | 0xFF >> count) }
    }
}
