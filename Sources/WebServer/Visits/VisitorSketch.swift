internal import Glibc

/// About how many different visitors there were, without a list of them: HyperLogLog (Flajolet and others, 2007).
///
/// It keeps a kilobyte, however many come, from which nobody can tell who they were. Two of three times, it is less than 3.3 percent
/// off (1.04 / √1024).
struct VisitorSketch: Sendable {
    private static let registerCount = 1024
    /// The longest row of zeros that was seen in each place, and one.
    private var registers = [UInt8](repeating: 0, count: registerCount)
    private static let maxRank: UInt8 = 54

    init() {}

    /// A sketch of another node; nil if it can't be one.
    init?(bytes: [UInt8]) {
        guard bytes.count == Self.registerCount, bytes.allSatisfy({ $0 <= Self.maxRank }) else { return nil }
        registers = bytes
    }

    var bytes: [UInt8] { registers }

    /// A visitor, as a hash that nobody outside can foretell.
    mutating func add(_ hash: UInt64) {
        let index = Int(hash % UInt64(Self.registerCount))
        // The last bit ends the row at the latest.
        let rest = hash / UInt64(Self.registerCount) | 1 << 53
        registers[index] = max(registers[index], UInt8(rest.trailingZeroBitCount + 1))
    }

    /// The visitors of both.
    mutating func formUnion(_ other: VisitorSketch) {
        for index in registers.indices { registers[index] = max(registers[index], other.registers[index]) }
    }

    /// How many there were.
    var estimate: Int {
        let registerCount = Double(Self.registerCount)
        let sum = registers.reduce(0) { $0 + Double(sign: .plus, exponent: -Int($1), significand: 1) }
        let rawEstimate = 0.7213 / (1 + 1.079 / registerCount) * registerCount * registerCount / sum
        let empty = registers.count { $0 == 0 }
        // Few visitors are counted more exactly by the places that none of them has taken.
        guard rawEstimate <= 2.5 * registerCount, empty > 0 else { return Int(rawEstimate.rounded()) }
        return Int((registerCount * log(registerCount / Double(empty))).rounded())
    }
}
