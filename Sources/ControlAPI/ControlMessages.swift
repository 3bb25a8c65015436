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
    case identified(number: UInt32)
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
    case pair(PairingWish)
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
    public enum PairingWish: Hashable, Sendable {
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
    public static let longestLine = 4096
    /// The longest name of a node that is taken (bytes).
    static let longestNode = 64

    /// Why a line is no request; goes back to whoever sent it.
    public struct Refusal: Error, Hashable, Sendable, CustomStringConvertible {
        /// What is wrong.
        public let description: String
    }

    /// Reads a line. Whatever is in it, this returns or throws, and a message repeats nothing that a terminal obeys.
    public init(line: String) throws(Refusal) {
        guard line.utf8.count <= Self.longestLine else {
            throw Refusal(description: "the request is longer than \(Self.longestLine) bytes")
        }
        guard let form = try? JSONText.decode(Form.self, from: line.utf8) else {
            throw Refusal(description: "the request isn't a JSON object with a \"command\"")
        }
        switch form.command {
        case "status": self = .status
        case "visits": self = .visits
        case "drain": self = .drain(node: try form.node.map(Self.node))
        case "resume": self = .resume(node: try form.node.map(Self.node))
        // With names of their own: an earlier daemon would take the whole node out of service.
        case "drain_app": self = .drainApp(try Self.app(form.app), node: try form.node.map(Self.node))
        case "resume_app": self = .resumeApp(try Self.app(form.app), node: try form.node.map(Self.node))
        case "resign":
            if let address = form.address, address.utf8.count > Self.longestNode {
                throw Refusal(description: "the \"address\" is too long")
            }
            self = .resign(address: form.address)
        case "reload": self = .reload
        case "forget": self = .forget(node: try Self.node(form.node))
        case "roll_back": self = .rollBack(release: try form.release.map(Self.release))
        case "remove_release": self = .removeRelease(release: try Self.release(form.release))
        // With names of their own: an earlier daemon would do it to the main site.
        case "roll_back_site":
            self = .rollBack(release: try form.release.map(Self.release), site: try Self.host(form.site ?? ""))
        case "remove_site_release":
            self = .removeRelease(release: try Self.release(form.release), site: try Self.host(form.site ?? ""))
        case "remove_site": self = .removeSite(site: try Self.host(form.site ?? ""))
        case "new_token":
            self = .newToken(name: try TokenName.check(form.name), digest: try TokenName.digest(form.digest))
        case "tokens": self = .tokens
        case "certificate": self = .certificate
        case "renew_certificate": self = .renewCertificate
        case "revoke_token": self = .revokeToken(name: try TokenName.check(form.name))
        case "rotate_key": self = .rotateKey
        case "drop_key": self = .dropKey(force: form.force ?? false)
        case "admit": self = .admit(fingerprint: try Self.fingerprint(form.fingerprint))
        case "pair":
            switch form.wish {
            case "open": self = .pair(.open)
            case "close": self = .pair(.close)
            case "join": self = .pair(.join(fingerprint: try Self.fingerprint(form.fingerprint)))
            default: throw Refusal(description: "the \"wish\" must be open, close or join")
            }
        case "identify": self = .identify(node: try Self.node(form.node), seconds: form.seconds)
        case "identified":
            guard let number = form.number else { throw Refusal(description: "the \"number\" is missing") }
            self = .identified(number: number)
        default:
            let command = TOMLNode.quoted(form.command, limit: 32)
            throw Refusal(
                description:
                    "unknown command \(command). The commands are status, visits, identify, identified, drain, resume, drain_app, resume_app, resign, "
                    + "forget, roll_back, remove_release, roll_back_site, remove_site_release, remove_site, new_token, tokens, revoke_token, "
                    + "certificate, renew_certificate, rotate_key, drop_key, admit, pair and reload"
            )
        }
    }

    /// How long a person wants a node's lights to blink, in seconds: "60s", "5min"; nil if that is no time of a second to an
    /// hour.
    public static func identifySeconds(_ text: String) -> UInt16? {
        guard let duration = DurationText.read(text), duration.components.attoseconds == 0,
            (1...3600).contains(duration.components.seconds)
        else { return nil }
        return UInt16(duration.components.seconds)
    }

    /// The request as a line, without its end.
    public var line: String {
        get throws { try JSONText.text(form) }
    }

    private static func node(_ name: String?) throws(Refusal) -> String {
        guard let name, (1...longestNode).contains(name.utf8.count) else {
            throw Refusal(
                description: "write the node's name, its ID, or the first digits of its ID; `bramble status` lists them"
            )
        }
        return name
    }

    private static func app(_ name: String?) throws(Refusal) -> String {
        guard let name, (1...longestNode).contains(name.utf8.count) else {
            throw Refusal(description: "write the app's name; `bramble status` lists them")
        }
        return name
    }

    private static func release(_ name: String?) throws(Refusal) -> String {
        guard let name, (1...64).contains(name.utf8.count) else {
            throw Refusal(
                description: "write the release's number or the first digits of its ID; `bramble releases` lists them")
        }
        return name
    }

    private static func host(_ name: String) throws(Refusal) -> HostName {
        guard let host = HostName(name) else {
            throw Refusal(description: "the \"site\" must be the name of a host, such as blog.example.org")
        }
        return host
    }

    private static func fingerprint(_ text: String?) throws(Refusal) -> String {
        guard let text, text.utf8.count == PairingKey.fingerprintLength, text.allSatisfy({ $0.isHexDigit || $0 == "-" })
        else {
            throw Refusal(
                description:
                    "the \"fingerprint\" must be complete: five groups of four hexadecimal digits")
        }
        return text.lowercased()
    }

    private struct Form: Codable {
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

    private var form: Form {
        switch self {
        case .status: Form(command: "status")
        case .visits: Form(command: "visits")
        case .identify(let node, let seconds): Form(command: "identify", node: node, seconds: seconds)
        case .identified(let number): Form(command: "identified", number: number)
        case .drain(let node): Form(command: "drain", node: node)
        case .resume(let node): Form(command: "resume", node: node)
        case .drainApp(let app, let node): Form(command: "drain_app", node: node, app: app)
        case .resumeApp(let app, let node): Form(command: "resume_app", node: node, app: app)
        case .resign(let address): Form(command: "resign", address: address)
        case .forget(let node): Form(command: "forget", node: node)
        case .rotateKey: Form(command: "rotate_key")
        case .dropKey(let force): Form(command: "drop_key", force: force)
        case .admit(let fingerprint): Form(command: "admit", fingerprint: fingerprint)
        case .pair(.join(let fingerprint)): Form(command: "pair", fingerprint: fingerprint, wish: "join")
        case .pair(let wish): Form(command: "pair", wish: wish.name)
        case .rollBack(let release, let site):
            Form(
                command: site == nil ? "roll_back" : "roll_back_site", release: release, site: site?.description)
        case .removeRelease(let release, let site):
            Form(
                command: site == nil ? "remove_release" : "remove_site_release", release: release,
                site: site?.description)
        case .removeSite(let site): Form(command: "remove_site", site: site.description)
        case .newToken(let name, let digest): Form(command: "new_token", name: name, digest: digest)
        case .tokens: Form(command: "tokens")
        case .revokeToken(let name): Form(command: "revoke_token", name: name)
        case .certificate: Form(command: "certificate")
        case .renewCertificate: Form(command: "renew_certificate")
        case .reload: Form(command: "reload")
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
    public static func done(_ message: String? = nil) -> ControlReply { ControlReply(ok: true, message: message) }

    /// The report that was asked for.
    public static func report(_ status: StatusReport) -> ControlReply { ControlReply(ok: true, status: status) }

    /// What visitors did.
    public static func visits(_ visits: VisitReport) -> ControlReply { ControlReply(ok: true, visits: visits) }

    /// It was not done, because of this.
    public static func failed(_ error: String) -> ControlReply { ControlReply(ok: false, error: error) }

    /// The reply as a line, without its end.
    public var line: String {
        get throws { try JSONText.text(self) }
    }
}
