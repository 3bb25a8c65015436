public import Wire

/// A lasting fault of a node's hardware.
///
/// The position of a case is its bit in ``HardwareProblems``, so add new cases at the end.
public enum HardwareProblem: String, CaseIterable, Codable, Hashable, Sendable {
    /// The power supply's voltage has dropped too low.
    case undervoltage
    /// The processor is so hot that it slows down.
    case heat
    /// The disk with the node's data has almost no free space.
    case cardFull = "card_full"
    /// The file system with the node's data has had errors.
    case cardFailing = "card_failing"

    /// What has happened, as a sentence about the node `name`.
    public func summary(node name: String) -> String {
        switch self {
        case .undervoltage: "\(name) gets too little power."
        case .heat: "\(name) is too hot."
        case .cardFull: "The card of \(name) is almost full."
        case .cardFailing: "The card of \(name) has errors."
        }
    }

    /// What follows from the problem, and what to do. It names no command, so the dashboard can show it too.
    public var advice: String {
        switch self {
        case .undervoltage: "It may crash or damage its card. Give it a stronger power supply or a shorter cable."
        case .heat: "It still works, but slows down. Give it more air, a heat sink or a fan."
        case .cardFull: "New releases may not fit. Remove old releases, or use a larger card."
        case .cardFailing: "It may lose data. Replace the card."
        }
    }

    /// That the problem has ended, as a sentence about the node `name`.
    public func resolution(node name: String) -> String {
        switch self {
        case .undervoltage: "\(name) gets enough power again."
        case .heat: "\(name) has cooled down."
        case .cardFull: "The card of \(name) has free space again."
        case .cardFailing: "The card of \(name) reports no more errors."
        }
    }
}

/// The hardware problems of one node. Only that node writes the record, and hysteresis keeps changes rare.
///
/// A node that has never had a problem has no record. The record of a dead node keeps its last value.
public struct HardwareProblems: RecordValue {
    /// The first word of the records' names.
    public static let kind = "hardware"
    /// The value fits into one record.
    public static let isMultipart = false

    /// The problems, most harmful first.
    public let all: [HardwareProblem]

    /// Creates a value.
    public init(_ problems: [HardwareProblem] = []) { all = HardwareProblem.allCases.filter(problems.contains) }

    /// Decodes a value. Problems that only a newer version knows are ignored.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        let bits = try reader.readInteger(UInt16.self)
        all = HardwareProblem.allCases.enumerated().filter { bits & (1 << $0.offset) != 0 }.map(\.element)
    }

    /// Encodes the value.
    public func write(to writer: inout ByteWriter) {
        let positions = all.compactMap(HardwareProblem.allCases.firstIndex)
        writer.writeInteger(positions.reduce(UInt16(0)) { $0 | (1 << $1) })
    }
}

extension RecordKey<HardwareProblems> {
    /// The key of a node's hardware problems.
    public static func hardware(of node: NodeID) -> Self { Self("\(node)") }
}

extension SharedRecords {
    /// Returns a node's hardware problems, most harmful first.
    public func hardwareProblems(of node: NodeID) -> [HardwareProblem] { self[.hardware(of: node)]?.all ?? [] }
}

extension RecordReplica {
    /// Removes the record of a node that was removed permanently.
    public mutating func removeHardwareProblems(of node: NodeID) {
        if records[.hardware(of: node)] != nil { write(nil, to: .hardware(of: node)) }
    }
}
