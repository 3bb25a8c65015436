internal import Settings
public import Wire

/// A command sent to the daemon's control socket, as one line of JSON.
///
/// `{"command":"status"}`, `{"command":"identify","node":"pi-oak"}`, `{"command":"drain"}`.
public enum ControlRequest: Hashable, Sendable {
    /// Returns the node's status report.
    case status
    /// Returns the visit statistics of all nodes for the last day.
    case visits
    /// Blinks the lights of a node (given by ID, ID prefix or name) for `seconds`: nil for the default, 0 to stop.
    case identify(node: String, seconds: UInt16? = nil)
    /// Polls the result of an `identify` request, by the number in `ControlReply.pending`.
    case identifyResult(number: UInt32)
    /// Takes a node (given by ID, ID prefix or name; nil for the local node) out of service without failing requests.
    case drain(node: String?)
    /// Puts a drained node back into service.
    case resume(node: String?)
    /// Stops sending requests to one app on a node, as long as another node can serve the app.
    case drainApp(String, node: String?)
    /// Resumes sending requests to a drained app.
    case resumeApp(String, node: String?)
    /// Gives up one floating address (nil for all) while staying in service.
    case resign(address: String?)
    /// Removes a permanently gone member (given by ID, ID prefix or name) from every node's member list.
    case forget(node: String)
    /// Generates a new cluster key and distributes it to every member.
    case rotateKey
    /// Drops every cluster key but the newest; with `force`, even if that locks members out.
    case dropKey(force: Bool)
    /// Admits the node that is requesting to join with this fingerprint.
    case admit(fingerprint: String)
    /// Opens or closes the pairing window, or requests to join another cluster.
    case pair(PairingAction)
    /// Rolls all nodes back to a release (given by number or ID prefix; nil for the previous one). `site` selects a
    /// host's own site; nil for the main site.
    case rollBack(release: String?, site: HostName? = nil)
    /// Deletes a release and its files on all nodes.
    case removeRelease(release: String, site: HostName? = nil)
    /// Removes a host's own site, so that the host serves the main site again.
    case removeSite(site: HostName)
    /// Registers a publishing token by its SHA-256 digest in hexadecimal.
    case newToken(name: String, digest: String)
    /// Lists the tokens.
    case tokens
    /// Revokes the tokens with this name.
    case revokeToken(name: String)
    /// Returns a report on the certificate that clients get.
    case certificate
    /// Requests a new certificate from the ACME server now.
    case renewCertificate
    /// Reloads the configuration.
    case reload

    /// The action of a `pair` request.
    public enum PairingAction: Hashable, Sendable {
        /// Opens the pairing window, in which nodes without a key can join.
        case open
        /// Closes the pairing window.
        case close
        /// Requests that this node and its whole cluster join the cluster of the node with this fingerprint.
        case join(fingerprint: String)

        var name: String {
            switch self {
            case .open: "open"
            case .close: "close"
            case .join: "join"
            }
        }
    }

    /// The maximum length of a request line in bytes, matching LinuxPlatform's limit for clients.
    public static let maxLineLength = 4096
    /// The maximum length in bytes of a node, app or address argument.
    static let maxArgumentLength = 64

    /// The reason why a line isn't a valid request; sent back to the client.
    public struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The error message.
        public let description: String
    }

    /// Parses a request line. Never traps on any input, and error messages escape terminal control characters.
    public init(line: String) throws(ParseError) {
        guard line.utf8.count <= Self.maxLineLength else {
            throw ParseError(description: "the request is longer than \(Self.maxLineLength) bytes")
        }
        guard let payload = try? JSONCoding.decode(Payload.self, from: line.utf8) else {
            throw ParseError(description: "the request isn't a JSON object with a \"command\"")
        }
        switch payload.command {
        case "status": self = .status
        case "visits": self = .visits
        case "drain": self = .drain(node: try payload.node.map(Self.validateNode))
        case "resume": self = .resume(node: try payload.node.map(Self.validateNode))
        // Separate commands, because an older daemon would ignore `app` and drain the whole node.
        case "drain_app":
            self = .drainApp(try Self.validateApp(payload.app), node: try payload.node.map(Self.validateNode))
        case "resume_app":
            self = .resumeApp(try Self.validateApp(payload.app), node: try payload.node.map(Self.validateNode))
        case "resign":
            if let address = payload.address, address.utf8.count > Self.maxArgumentLength {
                throw ParseError(description: "the \"address\" is too long")
            }
            self = .resign(address: payload.address)
        case "reload": self = .reload
        case "forget": self = .forget(node: try Self.validateNode(payload.node))
        case "roll_back": self = .rollBack(release: try payload.release.map(Self.validateRelease))
        case "remove_release": self = .removeRelease(release: try Self.validateRelease(payload.release))
        // Separate commands, because an older daemon would ignore `site` and change the main site.
        case "roll_back_site":
            self = .rollBack(
                release: try payload.release.map(Self.validateRelease), site: try Self.validateHost(payload.site ?? ""))
        case "remove_site_release":
            self = .removeRelease(
                release: try Self.validateRelease(payload.release), site: try Self.validateHost(payload.site ?? ""))
        case "remove_site": self = .removeSite(site: try Self.validateHost(payload.site ?? ""))
        case "new_token":
            self = .newToken(
                name: try TokenValidator.validateName(payload.name),
                digest: try TokenValidator.validateDigest(payload.digest))
        case "tokens": self = .tokens
        case "certificate": self = .certificate
        case "renew_certificate": self = .renewCertificate
        case "revoke_token": self = .revokeToken(name: try TokenValidator.validateName(payload.name))
        case "rotate_key": self = .rotateKey
        case "drop_key": self = .dropKey(force: payload.force ?? false)
        case "admit": self = .admit(fingerprint: try Self.validateFingerprint(payload.fingerprint))
        case "pair":
            switch payload.wish {
            case "open": self = .pair(.open)
            case "close": self = .pair(.close)
            case "join": self = .pair(.join(fingerprint: try Self.validateFingerprint(payload.fingerprint)))
            default: throw ParseError(description: "the \"wish\" must be open, close or join")
            }
        case "identify": self = .identify(node: try Self.validateNode(payload.node), seconds: payload.seconds)
        case "identified":
            guard let number = payload.number else { throw ParseError(description: "the \"number\" is missing") }
            self = .identifyResult(number: number)
        default:
            let command = TOMLNode.quoted(payload.command, limit: 32)
            throw ParseError(
                description:
                    "unknown command \(command). The commands are status, visits, identify, identified, drain, resume, drain_app, resume_app, resign, "
                    + "forget, roll_back, remove_release, roll_back_site, remove_site_release, remove_site, new_token, tokens, revoke_token, "
                    + "certificate, renew_certificate, rotate_key, drop_key, admit, pair and reload"
            )
        }
    }

    /// Parses an `identify` duration such as "60s" or "5min"; nil unless it is 1 to 3600 whole seconds.
    public static func parseIdentifySeconds(_ text: String) -> UInt16? {
        guard let duration = DurationFormat.parse(text), duration.components.attoseconds == 0,
            (1...3600).contains(duration.components.seconds)
        else { return nil }
        return UInt16(duration.components.seconds)
    }

    /// The request as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(payload) }
    }

    private static func validateNode(_ name: String?) throws(ParseError) -> String {
        guard let name, (1...maxArgumentLength).contains(name.utf8.count) else {
            throw ParseError(
                description: "write the node's name, its ID, or the first digits of its ID; `bramble status` lists them"
            )
        }
        return name
    }

    private static func validateApp(_ name: String?) throws(ParseError) -> String {
        guard let name, (1...maxArgumentLength).contains(name.utf8.count) else {
            throw ParseError(description: "write the app's name; `bramble status` lists them")
        }
        return name
    }

    private static func validateRelease(_ name: String?) throws(ParseError) -> String {
        guard let name, (1...64).contains(name.utf8.count) else {
            throw ParseError(
                description: "write the release's number or the first digits of its ID; `bramble releases` lists them")
        }
        return name
    }

    private static func validateHost(_ name: String) throws(ParseError) -> HostName {
        guard let host = HostName(name) else {
            throw ParseError(description: "the \"site\" must be the name of a host, such as blog.example.org")
        }
        return host
    }

    private static func validateFingerprint(_ text: String?) throws(ParseError) -> String {
        guard let text, text.utf8.count == PairingPublicKey.fingerprintLength,
            text.allSatisfy({ $0.isHexDigit || $0 == "-" })
        else {
            throw ParseError(
                description:
                    "the \"fingerprint\" must be complete: five groups of four hexadecimal digits")
        }
        return text.lowercased()
    }

    /// The JSON representation of a request.
    private struct Payload: Codable {
        var command: String
        var node: String?
        var app: String?
        var address: String?
        var force: Bool?
        var fingerprint: String?
        var wish: String?
        var seconds: UInt16?
        var number: UInt32?
        var release: String?
        var site: String?
        var name: String?
        var digest: String?
    }

    private var payload: Payload {
        switch self {
        case .status: Payload(command: "status")
        case .visits: Payload(command: "visits")
        case .identify(let node, let seconds): Payload(command: "identify", node: node, seconds: seconds)
        case .identifyResult(let number): Payload(command: "identified", number: number)
        case .drain(let node): Payload(command: "drain", node: node)
        case .resume(let node): Payload(command: "resume", node: node)
        case .drainApp(let app, let node): Payload(command: "drain_app", node: node, app: app)
        case .resumeApp(let app, let node): Payload(command: "resume_app", node: node, app: app)
        case .resign(let address): Payload(command: "resign", address: address)
        case .forget(let node): Payload(command: "forget", node: node)
        case .rotateKey: Payload(command: "rotate_key")
        case .dropKey(let force): Payload(command: "drop_key", force: force)
        case .admit(let fingerprint): Payload(command: "admit", fingerprint: fingerprint)
        case .pair(.join(let fingerprint)): Payload(command: "pair", fingerprint: fingerprint, wish: "join")
        case .pair(let action): Payload(command: "pair", wish: action.name)
        case .rollBack(let release, let site):
            Payload(
                command: site == nil ? "roll_back" : "roll_back_site", release: release, site: site?.description)
        case .removeRelease(let release, let site):
            Payload(
                command: site == nil ? "remove_release" : "remove_site_release", release: release,
                site: site?.description)
        case .removeSite(let site): Payload(command: "remove_site", site: site.description)
        case .newToken(let name, let digest): Payload(command: "new_token", name: name, digest: digest)
        case .tokens: Payload(command: "tokens")
        case .revokeToken(let name): Payload(command: "revoke_token", name: name)
        case .certificate: Payload(command: "certificate")
        case .renewCertificate: Payload(command: "renew_certificate")
        case .reload: Payload(command: "reload")
        }
    }
}

/// The daemon's reply to a `ControlRequest`, as one line of JSON.
public struct ControlReply: Codable, Hashable, Sendable {
    /// Whether the request succeeded.
    public var ok: Bool
    /// The error message of a failed request.
    public var error: String?
    /// The status report, if requested.
    public var status: StatusReport?
    /// The visit statistics, if requested.
    public var visits: VisitReport?
    /// A user-facing description of what was done.
    public var message: String?
    /// The ID of the affected node, for requests that can target another node.
    public var node: String?
    /// The fingerprint of the newly generated key, or of the only remaining one.
    public var key: String?
    /// The number of the release that will go live.
    public var release: UInt64?
    /// The tokens, if requested.
    public var tokens: [TokenStatus]?
    /// The certificate report, if requested.
    public var certificate: CertificateReport?
    /// Set while the request is on its way to another node: poll `identifyResult` with this number.
    public var pending: UInt32?

    /// Makes a success reply.
    public static func success(_ message: String? = nil) -> ControlReply { ControlReply(ok: true, message: message) }

    /// Makes a reply with a status report.
    public static func report(_ status: StatusReport) -> ControlReply { ControlReply(ok: true, status: status) }

    /// Makes a reply with visit statistics.
    public static func visits(_ visits: VisitReport) -> ControlReply { ControlReply(ok: true, visits: visits) }

    /// Makes a failure reply.
    public static func failure(_ error: String) -> ControlReply { ControlReply(ok: false, error: error) }

    /// The reply as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(self) }
    }
}
