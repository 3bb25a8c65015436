public import Wire

/// A change's place in the order, and a version vector of the changes of the same value that its author knew.
///
/// The time decides which change wins. The vector tells a replaced change from one that has lost unseen.
public struct CausalStamp: Hashable, Sendable {
    /// How far after a change another one is placed that refers to it.
    enum Step: UInt64 {
        case undo = 1
        case keep = 2
        case removal = 4
    }

    /// The place in the order.
    public let time: HybridTime
    /// The latest known change of each author, this one included, newest first.
    let seen: [HybridTime]

    /// The max size of the vector, which has to fit into a status datagram. A full one includes all older changes.
    static let maxAuthors = 7

    /// Creates the stamp of a change that follows others.
    public init(_ time: HybridTime, including known: [CausalStamp] = []) {
        self.init(time, seen: known.flatMap(\.seen))
    }

    private init(_ time: HybridTime, seen: [HybridTime]) {
        var authors = Set<UInt16>()
        self.time = time
        self.seen = Array(
            (seen + [time]).sorted(by: >).filter { authors.insert($0.author).inserted }.prefix(Self.maxAuthors))
    }

    /// Whether this change is the other one, or its author knew of that.
    public func includes(_ other: CausalStamp) -> Bool { includes(other.time) }

    /// Whether this change's author knew of all that the other one's did.
    public func includesAll(of other: CausalStamp) -> Bool { other.seen.allSatisfy(includes) }

    private func includes(_ time: HybridTime) -> Bool {
        let latest = seen.first { $0.author == time.author } ?? (seen.count == Self.maxAuthors ? seen.last : nil)
        return time.rawValue <= latest?.rawValue ?? 0
    }

    /// Returns this stamp, as if its author had known of the other change too.
    public func including(_ other: CausalStamp) -> CausalStamp { CausalStamp(time, including: [self, other]) }

    /// Returns this stamp if it wins over the other one, or else the next place after that. All nodes get the same.
    public func raised(above other: CausalStamp) -> CausalStamp {
        guard time <= other.time else { return self }
        // Under the real author, the vector would include that node's changes in between.
        let next = HybridTime(milliseconds: other.time.milliseconds + 1, author: Self.alias(of: time.author))
        return CausalStamp(next, including: [self])
    }

    /// The change's place before it was ``raised(above:)`` others, as far as the vector still has it.
    public var original: CausalStamp {
        CausalStamp(seen.reduce(time) { $1 < $0 && Self.alias(of: $1.author) == $0.author ? $1 : $0 })
    }

    private static func alias(of author: UInt16) -> UInt16 { author &* 40503 }

    func advanced(by step: Step) -> CausalStamp {
        CausalStamp(HybridTime(rawValue: min(time.rawValue, .max - step.rawValue) + step.rawValue), including: [self])
    }

    /// Decodes a stamp.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        let time = HybridTime(rawValue: try reader.readInteger())
        var seen: [HybridTime] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            seen.append(HybridTime(rawValue: try reader.readInteger()))
        }
        self.init(time, seen: seen)
    }

    /// Encodes the stamp.
    public func write(to writer: inout ByteWriter) {
        let others = seen.filter { $0 != time }
        writer.writeInteger(time.rawValue)
        writer.writeInteger(UInt8(others.count))
        for other in others { writer.writeInteger(other.rawValue) }
    }
}
