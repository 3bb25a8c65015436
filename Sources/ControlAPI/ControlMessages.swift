internal import Settings
public import Wire

/// What a person asks of the daemon: one JSON object on a line of its own.
///
/// `{"command":"status"}`, `{"command":"identify","node":"pi-oak"}`, `{"command":"drain"}`.
public enum ControlRequest: Hashable, Sendable {
    /// Report what you know.
    case status
    /// Say what visitors did in the last day, on all nodes.
    case visits
    /// Blink the lights of this node (its ID, the first digits of it, or its name) for so many seconds: nil for as long
    /// as is usual, 0 to end it.
    case identify(node: String, seconds: UInt16? = nil)
    /// Say what came of that, by the number that the reply named.
    case identifyResult(number: UInt32)
    /// Take a node out of service without failing a request: its ID, the first digits of it, or its name; nil for the
    /// one that is asked.
    case drain(node: String?)
    /// Put it back into service.
    case resume(node: String?)
    /// Give one app on a node no more requests, as long as another node can answer for it.
    case drainApp(String, node: String?)
    /// Give it requests again.
    case resumeApp(String, node: String?)
    /// Give up this floating address, or with nil every one, and stay in service.
    case resign(address: String?)
    /// Count a member that is gone for good as one no more, on every node: its ID, the first digits of it, or its name.
    case forget(node: String)
    /// Make a new cluster key, and give it to every member.
    case rotateKey
    /// Drop every cluster key but the newest; with `force` even if that locks members out.
    case dropKey(force: Bool)
    /// Let in the node that asks with this fingerprint.
    case admit(fingerprint: String)
    /// Gather nodes without a key, gather no more, or ask to be let into another cluster.
    case pair(PairingAction)
    /// Go back to an earlier release on all nodes: its number, or the first digits of its ID; nil for the one before.
    /// `site` is the host whose own site is meant; nil for the main site.
    case rollBack(release: String?, site: HostName? = nil)
    /// Remove a release from the list, with its files, on all nodes.
    case removeRelease(release: String, site: HostName? = nil)
    /// Have a host show the main site again, in place of its own.
    case removeSite(site: HostName)
    /// Let programs publish with the token that has this hash: the SHA-256, in hexadecimal digits.
    case newToken(name: String, digest: String)
    /// Say which tokens there are.
    case tokens
    /// Let nobody publish with the tokens of this name any more.
    case revokeToken(name: String)
    /// Say which certificate visitors get.
    case certificate
    /// Ask the issuer for a new certificate now.
    case renewCertificate
    /// Read the configuration again.
    case reload

    /// What a person wants of pairing.
    public enum PairingAction: Hashable, Sendable {
        /// Gather nodes that have no key, for a while.
        case open
        /// Gather no more.
        case close
        /// Ask the node of another cluster that shows this fingerprint to let this one in, and all of its own cluster.
        case join(fingerprint: String)

        var name: String {
            switch self {
            case .open: "open"
            case .close: "close"
            case .join: "join"
            }
        }
    }

    /// The longest line that is read (bytes): LinuxPlatform's limit for what a client may send.
    public static let maxLineLength = 4096
    /// The longest name of a node that is taken (bytes).
    static let maxArgumentLength = 64

    /// Why a line is no request; goes back to whoever sent it.
    public struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
        /// What is wrong.
        public let description: String
    }

    /// Reads a line. Whatever is in it, this returns or throws, and a message repeats nothing that a terminal obeys.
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
        // With names of their own: an earlier daemon would take the whole node out of service.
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
        // With names of their own: an earlier daemon would do it to the main site.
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

    /// How long a person wants a node's lights to blink, in seconds: "60s", "5min"; nil if that is no time of a second to an
    /// hour.
    public static func parseIdentifySeconds(_ text: String) -> UInt16? {
        guard let duration = DurationFormat.parse(text), duration.components.attoseconds == 0,
            (1...3600).contains(duration.components.seconds)
        else { return nil }
        return UInt16(duration.components.seconds)
    }

    /// The request as a line, without its end.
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

/// What the daemon answers: one JSON object on a line of its own.
public struct ControlReply: Codable, Hashable, Sendable {
    /// Whether it was done.
    public var ok: Bool
    /// Why not, for people.
    public var error: String?
    /// The report, if one was asked for.
    public var status: StatusReport?
    /// What visitors did, if that was asked for.
    public var visits: VisitReport?
    /// What was done, for people.
    public var message: String?
    /// The ID of the node that it was done to, where another can be meant than the one that answers.
    public var node: String?
    /// The fingerprint of the key that was made, or that alone is kept.
    public var key: String?
    /// The number of the release that is to be live.
    public var release: UInt64?
    /// The tokens, if they were asked for.
    public var tokens: [TokenStatus]?
    /// The certificate, if that was asked for.
    public var certificate: CertificateReport?
    /// It is under way to another node: ask with `identified` and this number what came of it.
    public var pending: UInt32?

    /// It was done.
    public static func success(_ message: String? = nil) -> ControlReply { ControlReply(ok: true, message: message) }

    /// The report that was asked for.
    public static func report(_ status: StatusReport) -> ControlReply { ControlReply(ok: true, status: status) }

    /// What visitors did.
    public static func visits(_ visits: VisitReport) -> ControlReply { ControlReply(ok: true, visits: visits) }

    /// It was not done, because of this.
    public static func failure(_ error: String) -> ControlReply { ControlReply(ok: false, error: error) }

    /// The reply as a line, without its end.
    public var line: String {
        get throws { try JSONCoding.string(self) }
    }
}
