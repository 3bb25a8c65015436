internal import Glibc

/// Estimates the number of unique visitors with HyperLogLog (Flajolet et al., 2007).
///
/// The sketch always takes one kilobyte and doesn't reveal who visited. Its standard error is 3.3% (1.04 / √1024).
struct VisitorSketch: Sendable {
    private static let registerCount = 1024
    /// For each register, the longest run of trailing zero bits seen, plus one.
    private var registers = [UInt8](repeating: 0, count: registerCount)
    private static let maxRank: UInt8 = 54

    init() {}

    /// Restores another node's sketch; nil if `bytes` are invalid.
    init?(bytes: [UInt8]) {
        guard bytes.count == Self.registerCount, bytes.allSatisfy({ $0 <= Self.maxRank }) else { return nil }
        registers = bytes
    }

    var bytes: [UInt8] { registers }

    /// Adds a visitor's hash, which must be unpredictable to outsiders.
    mutating func add(_ hash: UInt64) {
        let index = Int(hash % UInt64(Self.registerCount))
        // The sentinel bit bounds the run of zeros.
        let rest = hash / UInt64(Self.registerCount) | 1 << 53
        registers[index] = max(registers[index], UInt8(rest.trailingZeroBitCount + 1))
    }

    /// Merges the visitors of `other` into this sketch.
    mutating func formUnion(_ other: VisitorSketch) {
        for index in registers.indices { registers[index] = max(registers[index], other.registers[index]) }
    }

    /// The estimated number of unique visitors.
    var estimate: Int {
        let registerCount = Double(Self.registerCount)
        let sum = registers.reduce(0) { $0 + Double(sign: .plus, exponent: -Int($1), significand: 1) }
        let rawEstimate = 0.7213 / (1 + 1.079 / registerCount) * registerCount * registerCount / sum
        let empty = registers.count { $0 == 0 }
        // For small counts, linear counting of the empty registers is more accurate.
        guard rawEstimate <= 2.5 * registerCount, empty > 0 else { return Int(rawEstimate.rounded()) }
        return Int((registerCount * log(registerCount / Double(empty))).rounded())
    }
}
