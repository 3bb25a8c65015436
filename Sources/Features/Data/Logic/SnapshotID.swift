/// One node's time as the owner of a folder. A later owner has a greater one.
struct Epoch: Codable, Comparable, Hashable, Sendable, CustomStringConvertible {
    /// The number of the plan's generation.
    let generation: Int
    /// The revision at which etcd has granted the lease.
    let revision: Int
    /// The start of the plan's nonce, because both sides of a split may have forced a generation.
    let tag: UInt16

    var description: String { "\(generation)-\(revision)-\(String(0x1_0000 + Int(tag), radix: 16).dropFirst())" }

    static func < (left: Self, right: Self) -> Bool {
        (left.generation, left.revision, left.tag) < (right.generation, right.revision, right.tag)
    }
}

extension Epoch {
    init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "-")
        guard parts.count == 3, let generation = Int(parts[0]), let revision = Int(parts[1]),
            let tag = UInt16(parts[2], radix: 16)
        else { return nil }
        self.init(generation: generation, revision: revision, tag: tag)
    }
}

/// The name of a folder's snapshot, which is the same on all nodes. The order doesn't depend on any clock.
struct SnapshotID: Comparable, Hashable, Sendable, CustomStringConvertible {
    let epoch: Epoch
    /// Counts from 1 in each epoch.
    let number: UInt32
    /// The seconds since 1970, on the owner's clock.
    let time: UInt64
    /// Whether the app had stopped, so that it has all changes of its epoch.
    var isFinal = false

    var description: String { "\(epoch)-\(number)-\(time)\(isFinal ? "-final" : "")" }

    static func < (left: Self, right: Self) -> Bool { (left.epoch, left.number) < (right.epoch, right.number) }
}

extension SnapshotID: Codable {
    init?(_ text: some StringProtocol) {
        let parts = text.split(separator: "-")
        guard parts.count >= 5, let epoch = Epoch(parts[..<3].joined(separator: "-")), let number = UInt32(parts[3]),
            let time = UInt64(parts[4])
        else { return nil }
        self.init(epoch: epoch, number: number, time: time, isFinal: parts.count > 5)
        guard description == text else { return nil }
    }

    init(from decoder: any Decoder) throws {
        guard let id = Self(try String(from: decoder)) else {
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "no snapshot"))
        }
        self = id
    }

    func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
