/// What did not hold for some input.
struct Violation: Error, CustomStringConvertible {
    let description: String
}

/// One decoder, and what must hold whatever bytes it is handed.
///
/// The same check runs under libFuzzer (`make fuzz`), which looks for inputs, and in the tests, on those that are kept.
struct FuzzTarget: Sendable, CustomStringConvertible {
    let name: String
    /// The longest input that makes sense, in bytes.
    let maxLength: Int
    /// Valid inputs to begin with: made as nodes and servers make them.
    let seeds: @Sendable () -> [[UInt8]]
    /// Throws what did not hold.
    let check: @Sendable ([UInt8]) throws(Violation) -> Void

    init(
        _ name: String, maxLength: Int, seeds: @escaping @Sendable () -> [[UInt8]],
        check: @escaping @Sendable ([UInt8]) throws(Violation) -> Void
    ) {
        self.name = name
        self.maxLength = maxLength
        self.seeds = seeds
        self.check = check
    }

    var description: String { name }

    static let all = [
        datagram, conversation, gossip, membership, advertisement, sealedAdvertisement, arp, neighbour, dhcpMessage,
        dhcpFrame, dhcpClient, messages, node, manifest, configuration, request, texts, control, rawPacket, pairing,
        body, frames, headerBlocks, certificateFile, listLine,
        siteMessage, keptSite, siteAgreement, exchange, sitePaths, redirects, headers,
        appRequest, appAnswer, requestFraming, answerFraming, copyReports, appNotes,
    ]
}

/// Fails the input unless the condition holds.
func require(_ condition: Bool, _ message: @autoclosure () -> String) throws(Violation) {
    guard condition else { throw Violation(description: message()) }
}

/// The value, or a failed input.
func require<Value>(_ value: Value?, _ message: @autoclosure () -> String) throws(Violation) -> Value {
    guard let value else { throw Violation(description: message()) }
    return value
}

/// An input that says what is to be done: choices, numbers and pieces of bytes. Where it ends, everything is zero.
struct InputReader {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    var isEmpty: Bool { rest.isEmpty }

    mutating func readByte() -> UInt8 { rest.popFirst() ?? 0 }

    mutating func readNumber(below limit: Int) -> Int { Int(readByte()) % limit }

    /// As many bytes as the next two say, or as there are.
    mutating func readLengthPrefixed() -> [UInt8] {
        let count = Int(readByte()) << 8 | Int(readByte())
        return readBytes(count)
    }

    mutating func readBytes(_ count: Int) -> [UInt8] {
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func readRemainder() -> [UInt8] { readBytes(rest.count) }

    /// A piece as `piece()` reads it.
    static func lengthPrefixed(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8(truncatingIfNeeded: bytes.count >> 8), UInt8(truncatingIfNeeded: bytes.count)] + bytes
    }
}
