/// A node's identity: 128 random bits, generated at first start and stored on its data partition.
///
/// Only this ID identifies a node; its addresses and its name may change.
public struct NodeID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The first eight bytes, big-endian.
    public let high: UInt64
    /// The last eight bytes, big-endian.
    public let low: UInt64

    /// Creates an ID from its two halves.
    public init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Generates a random ID. Pass the system's generator outside of simulations.
    public init(using random: inout some RandomNumberGenerator) {
        self.init(high: random.next(), low: random.next())
    }

    /// Parses 32 hexadecimal digits; nil for anything else.
    public init?(_ text: some StringProtocol) {
        let digits = Array(text.utf8)
        guard digits.count == 32, digits.allSatisfy({ Character(UnicodeScalar($0)).isHexDigit }) else { return nil }
        guard let high = UInt64(text.prefix(16), radix: 16), let low = UInt64(text.suffix(16), radix: 16) else {
            return nil
        }
        self.init(high: high, low: low)
    }

    /// 32 hexadecimal digits.
    public var description: String { Self.hexadecimal(high) + Self.hexadecimal(low) }

    /// The first eight digits: enough for a person to tell the nodes of one cluster apart.
    public var short: String { String(description.prefix(8)) }

    /// Orders IDs lexicographically by their bytes.
    public static func < (left: NodeID, right: NodeID) -> Bool { (left.high, left.low) < (right.high, right.low) }

    private static func hexadecimal(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

/// One run of a node, from start to exit: its ID, its boot counter and a random salt.
///
/// Datagram keys are derived per session, so a sequence number is never reused under one key, even by two machines
/// cloned from one SD card.
public struct Session: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The node that is running.
    public let node: NodeID
    /// How often the node has started. Incremented and synced to disk before the session's first datagram.
    public let bootCounter: UInt64
    /// Random bits chosen at the start of this session.
    public let salt: UInt64

    /// Creates a session identifier from its parts.
    public init(node: NodeID, bootCounter: UInt64, salt: UInt64) {
        self.node = node
        self.bootCounter = bootCounter
        self.salt = salt
    }

    /// Orders by node, then by boot counter, then by salt.
    public static func < (left: Session, right: Session) -> Bool {
        (left.node, left.bootCounter, left.salt) < (right.node, right.bootCounter, right.salt)
    }

    /// The short node ID and the boot counter, such as `0a1b2c3d#7`.
    public var description: String { "\(node.short)#\(bootCounter)" }
}
