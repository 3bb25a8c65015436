public import Wire

/// Why a copy of an app gets no requests.
public enum UpstreamProblem: Error, Hashable, Sendable {
    /// Nothing listens on its port.
    case connectionRefused
    /// It didn't answer in time.
    case timedOut
    /// Its check was answered with this status.
    case badStatus(UInt16)
    /// It ended the connection, or said something that isn't HTTP.
    case connectionBroken
    /// No host has its name.
    case unknownHost
    /// Its certificate isn't valid for its name, or nobody trusts it.
    case untrustedCertificate
    /// Its node is off, or can't be reached.
    case nodeUnreachable
    /// One that a later version knows.
    case other

    /// What is wrong, for people.
    public func text(at port: UInt16) -> String {
        switch self {
        case .connectionRefused: "nothing listens on port \(port)"
        case .timedOut: "it doesn't answer in time"
        case .badStatus(let status): "its check answers with status \(status)"
        case .connectionBroken: "it ends connections, or doesn't speak HTTP"
        case .unknownHost: "no host has this name"
        case .untrustedCertificate: "its certificate isn't valid"
        case .nodeUnreachable: "its node is off or out of reach"
        case .other: "its node says so"
        }
    }

    /// The code and the number that other nodes are told.
    var wireCode: (UInt8, UInt16) {
        switch self {
        case .connectionRefused: (1, 0)
        case .timedOut: (2, 0)
        case .badStatus(let status): (3, status)
        case .connectionBroken: (4, 0)
        case .unknownHost: (5, 0)
        case .untrustedCertificate: (6, 0)
        case .nodeUnreachable, .other: (.max, 0)
        }
    }

    /// Nil if there is no problem.
    init?(wireCode: UInt8, number: UInt16) {
        switch wireCode {
        case 0: return nil
        case 1: self = .connectionRefused
        case 2: self = .timedOut
        case 3: self = .badStatus(number)
        case 4: self = .connectionBroken
        case 5: self = .unknownHost
        case 6: self = .untrustedCertificate
        default: self = .other
        }
    }
}

/// What a node tells the others of its copy of an app.
public struct UpstreamReport: Hashable, Sendable {
    /// The name of the app.
    public var app: String
    /// Why it gets no requests; nil if it does.
    public var problem: UpstreamProblem?
    /// Whether it gets some only where no other copy can answer, because its node is out of service.
    public var isDraining: Bool
    /// How many requests it is answering.
    public var load: UInt16

    /// A report of this copy.
    public init(app: String, problem: UpstreamProblem? = nil, isDraining: Bool = false, load: UInt16 = 0) {
        (self.app, self.problem, self.isDraining, self.load) = (app, problem, isDraining, load)
    }

    /// The longest name of an app in bytes.
    public static let maxAppNameLength = 32
    /// So many fit into one datagram, whatever their names are.
    public static let maxPerMessage = 28

    /// The message with these reports, of which there are at most ``most``. It says also that there is no other.
    public static func encodeMessage(of reports: [UpstreamReport]) -> [UInt8] {
        let reports = reports.prefix(maxPerMessage)
        var writer = ByteWriter(capacity: 512)
        writer.writeInteger(UInt8(reports.count))
        for report in reports {
            let (code, number) = report.problem?.wireCode ?? (0, 0)
            writer.writeString(report.app)
            writer.writeInteger(code)
            writer.writeInteger(number)
            writer.writeInteger(UInt8(report.isDraining ? 1 : 0))
            writer.writeInteger(report.load)
        }
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [UpstreamReport] {
        var reader = ByteReader(bytes)
        var reports: [UpstreamReport] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            let app = try reader.readString()
            let (code, number) = (try reader.readInteger(UInt8.self), try reader.readInteger(UInt16.self))
            let isDraining = try reader.readInteger(UInt8.self) != 0
            guard app.utf8.count <= maxAppNameLength else { throw .badValue }
            reports.append(
                UpstreamReport(
                    app: app, problem: UpstreamProblem(wireCode: code, number: number), isDraining: isDraining,
                    load: try reader.readInteger()))
        }
        return reports
    }
}
