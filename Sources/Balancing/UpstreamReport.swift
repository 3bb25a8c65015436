public import Wire

/// Why a copy of an app gets no requests.
public enum CopyProblem: Error, Hashable, Sendable {
    /// Nothing listens on its port.
    case refused
    /// It didn't answer in time.
    case silent
    /// Its check was answered with this status.
    case status(UInt16)
    /// It ended the connection, or said something that isn't HTTP.
    case broken
    /// No host has its name.
    case unknownHost
    /// Its certificate isn't valid for its name, or nobody trusts it.
    case untrusted
    /// Its node is off, or can't be reached.
    case absent
    /// One that a later version knows.
    case other

    /// What is wrong, for people.
    public func text(at port: UInt16) -> String {
        switch self {
        case .refused: "nothing listens on port \(port)"
        case .silent: "it doesn't answer in time"
        case .status(let status): "its check answers with status \(status)"
        case .broken: "it ends connections, or doesn't speak HTTP"
        case .unknownHost: "no host has this name"
        case .untrusted: "its certificate isn't valid"
        case .absent: "its node is off or out of reach"
        case .other: "its node says so"
        }
    }

    /// The code and the number that other nodes are told.
    var code: (UInt8, UInt16) {
        switch self {
        case .refused: (1, 0)
        case .silent: (2, 0)
        case .status(let status): (3, status)
        case .broken: (4, 0)
        case .unknownHost: (5, 0)
        case .untrusted: (6, 0)
        case .absent, .other: (.max, 0)
        }
    }

    /// Nil if there is no problem.
    init?(code: UInt8, number: UInt16) {
        switch code {
        case 0: return nil
        case 1: self = .refused
        case 2: self = .silent
        case 3: self = .status(number)
        case 4: self = .broken
        case 5: self = .unknownHost
        case 6: self = .untrusted
        default: self = .other
        }
    }
}

/// What a node tells the others of its copy of an app.
public struct CopyReport: Hashable, Sendable {
    /// The name of the app.
    public var app: String
    /// Why it gets no requests; nil if it does.
    public var problem: CopyProblem?
    /// Whether it gets some only where no other copy can answer, because its node is out of service.
    public var isResting: Bool
    /// How many requests it is answering.
    public var load: UInt16

    /// A report of this copy.
    public init(app: String, problem: CopyProblem? = nil, isResting: Bool = false, load: UInt16 = 0) {
        (self.app, self.problem, self.isResting, self.load) = (app, problem, isResting, load)
    }

    /// The longest name of an app in bytes.
    public static let longestName = 32
    /// So many fit into one datagram, whatever their names are.
    public static let most = 28

    /// The message with these reports, of which there are at most ``most``. It says also that there is no other.
    public static func message(of reports: [CopyReport]) -> [UInt8] {
        let reports = reports.prefix(most)
        var writer = ByteWriter(capacity: 512)
        writer.integer(UInt8(reports.count))
        for report in reports {
            let (code, number) = report.problem?.code ?? (0, 0)
            writer.string(report.app)
            writer.integer(code)
            writer.integer(number)
            writer.integer(UInt8(report.isResting ? 1 : 0))
            writer.integer(report.load)
        }
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [CopyReport] {
        var reader = ByteReader(bytes)
        var reports: [CopyReport] = []
        for _ in 0..<(try reader.integer(UInt8.self)) {
            let app = try reader.string()
            let (code, number) = (try reader.integer(UInt8.self), try reader.integer(UInt16.self))
            let isResting = try reader.integer(UInt8.self) != 0
            guard app.utf8.count <= longestName else { throw .badValue }
            reports.append(
                CopyReport(
                    app: app, problem: CopyProblem(code: code, number: number), isResting: isResting,
                    load: try reader.integer()))
        }
        return reports
    }
}
