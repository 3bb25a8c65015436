public import Wire

/// Why an upstream is down.
public enum UpstreamProblem: Error, Hashable, Sendable {
    /// Nothing listens on the upstream's port.
    case connectionRefused
    /// The upstream didn't respond in time.
    case timedOut
    /// The health check got this failing status.
    case badStatus(UInt16)
    /// The upstream closed the connection, or sent something that isn't HTTP.
    case connectionBroken
    /// The upstream's host name doesn't resolve.
    case unknownHost
    /// The upstream's certificate is untrusted or not valid for its name.
    case untrustedCertificate
    /// The upstream's node is off or unreachable.
    case nodeUnreachable
    /// Another node runs the app, whose folder follows it.
    case standby
    /// Such an app is about to start, on this node or another one. Requests wait for it.
    case starting
    /// A problem code from a newer version that this one doesn't know.
    case other

    /// A human-readable description, for an upstream that listens on `port`.
    public func message(port: UInt16) -> String {
        switch self {
        case .connectionRefused: "nothing listens on port \(port)"
        case .timedOut: "it doesn't answer in time"
        case .badStatus(let status): "its check answers with status \(status)"
        case .connectionBroken: "it ends connections, or doesn't speak HTTP"
        case .unknownHost: "no host has this name"
        case .untrustedCertificate: "its certificate isn't valid"
        case .nodeUnreachable: "its node is off or out of reach"
        case .standby: "another node runs it"
        case .starting: "it is about to start"
        case .other: "its node reports it as down"
        }
    }

    /// Like ``message(port:)``, for an `[[app]]`. Adds advice for 400, the usual response to an unknown `Host`.
    public func appMessage(port: UInt16) -> String {
        message(port: port) + (self == .badStatus(400) ? " (if it allows only certain hosts, set check_host)" : "")
    }

    /// The wire encoding: a problem code, and the HTTP status or 0.
    var wireCode: (UInt8, UInt16) {
        switch self {
        case .connectionRefused: (1, 0)
        case .timedOut: (2, 0)
        case .badStatus(let status): (3, status)
        case .connectionBroken: (4, 0)
        case .unknownHost: (5, 0)
        case .untrustedCertificate: (6, 0)
        case .standby: (7, 0)
        case .starting: (8, 0)
        case .nodeUnreachable, .other: (.max, 0)
        }
    }

    /// Decodes the wire encoding; nil for code 0, which means healthy.
    init?(wireCode: UInt8, status: UInt16) {
        switch wireCode {
        case 0: return nil
        case 1: self = .connectionRefused
        case 2: self = .timedOut
        case 3: self = .badStatus(status)
        case 4: self = .connectionBroken
        case 5: self = .unknownHost
        case 6: self = .untrustedCertificate
        case 7: self = .standby
        case 8: self = .starting
        default: self = .other
        }
    }
}

/// The health and load of a node's local upstream, as broadcast to the other nodes.
public struct UpstreamReport: Hashable, Sendable {
    /// The name of the app.
    public var app: String
    /// Why the upstream is down; nil if it is healthy.
    public var problem: UpstreamProblem?
    /// Whether the upstream is draining, so that it gets requests only if no other is available.
    public var isDraining: Bool
    /// The number of requests that the upstream is handling.
    public var load: UInt16

    /// Creates a report for the app's local upstream.
    public init(app: String, problem: UpstreamProblem? = nil, isDraining: Bool = false, load: UInt16 = 0) {
        (self.app, self.problem, self.isDraining, self.load) = (app, problem, isDraining, load)
    }

    /// The maximum length of an app name, in bytes.
    public static let maxAppNameLength = 32
    /// The most reports that fit into one datagram, whatever the app names.
    public static let maxPerMessage = 28

    /// Encodes up to ``maxPerMessage`` reports. The message is the node's complete list of upstreams.
    public static func encodeMessage(of reports: [UpstreamReport]) -> [UInt8] {
        let reports = reports.prefix(maxPerMessage)
        var writer = ByteWriter(capacity: 512)
        writer.writeInteger(UInt8(reports.count))
        for report in reports {
            let (code, status) = report.problem?.wireCode ?? (0, 0)
            writer.writeString(report.app)
            writer.writeInteger(code)
            writer.writeInteger(status)
            writer.writeInteger(UInt8(report.isDraining ? 1 : 0))
            writer.writeInteger(report.load)
        }
        return writer.bytes
    }

    /// Decodes a message, ignoring trailing bytes that a newer version may add.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [UpstreamReport] {
        var reader = ByteReader(bytes)
        var reports: [UpstreamReport] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            let app = try reader.readString()
            let (code, status) = (try reader.readInteger(UInt8.self), try reader.readInteger(UInt16.self))
            let isDraining = try reader.readInteger(UInt8.self) != 0
            guard app.utf8.count <= maxAppNameLength else { throw .badValue }
            reports.append(
                UpstreamReport(
                    app: app, problem: UpstreamProblem(wireCode: code, status: status), isDraining: isDraining,
                    load: try reader.readInteger()))
        }
        return reports
    }
}
