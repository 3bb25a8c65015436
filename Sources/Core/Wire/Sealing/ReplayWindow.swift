/// The anti-replay window of one session: a sliding bitmap of accepted sequence numbers (RFC 6479).
///
/// The blocks form a ring. Advancing clears whole blocks, so no bits are shifted. The block that holds the highest
/// number is only partly used, so the window is one block narrower than the ring.
struct ReplayWindow: Hashable, Sendable {
    enum Verdict: Hashable, Sendable { case fresh, replayed, tooOld }

    private static let blockBits: UInt64 = 64
    private static let blockCount: UInt64 = 32

    /// How far a sequence number may lag behind the highest one before it is too old.
    static let width = (blockCount - 1) * blockBits

    private var blocks = [UInt64](repeating: 0, count: Int(blockCount))
    private let firstSequence: UInt64
    private(set) var highest: UInt64

    /// Creates a window that has accepted `sequence`. All lower numbers are permanently too old.
    init(startingAt sequence: UInt64) {
        firstSequence = sequence
        highest = sequence
        mark(sequence)
    }

    /// Classifies a sequence number without recording it, because the number may be forged.
    func verdict(on sequence: UInt64) -> Verdict {
        if sequence > highest { return .fresh }
        if sequence < firstSequence || highest - sequence >= Self.width { return .tooOld }
        return blocks[Self.block(of: sequence)] & Self.bit(of: sequence) == 0 ? .fresh : .replayed
    }

    /// Records an authenticated sequence number. Returns false, and changes nothing, if it is not fresh.
    mutating func accept(_ sequence: UInt64) -> Bool {
        guard verdict(on: sequence) == .fresh else { return false }
        advance(to: sequence)
        mark(sequence)
        return true
    }

    private mutating func advance(to sequence: UInt64) {
        guard sequence > highest else { return }
        let current = highest / Self.blockBits
        let steps = min(sequence / Self.blockBits - current, Self.blockCount)
        for step in 0..<steps { blocks[Int((current + 1 + step) % Self.blockCount)] = 0 }
        highest = sequence
    }

    private mutating func mark(_ sequence: UInt64) { blocks[Self.block(of: sequence)] |= Self.bit(of: sequence) }

    private static func block(of sequence: UInt64) -> Int { Int(sequence / blockBits % blockCount) }

    private static func bit(of sequence: UInt64) -> UInt64 { 1 << (sequence % blockBits) }
}
