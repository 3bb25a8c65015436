internal import ClusterState
internal import Settings
internal import Wire

/// The JSON representation of a `ControlRequest`, and the validation of its fields.
struct RequestPayload: Codable {
    typealias ParseError = ControlRequest.ParseError

    var command: String
    var node: String?
    var app: String?
    var address: String?
    var force: Bool?
    var fingerprint: String?
    /// `open`, `close` or `join`.
    var pairingAction: String?
    var seconds: UInt16?
    /// The number of the `identify` request to poll.
    var number: UInt32?
    var release: String?
    var site: String?
    var name: String?
    var digest: String?
    var telemetry: TelemetryRequest?
    var mirror: MirrorRequest?
    var scope: String?
    var access: AccessRequest?
    var backup: BackupRequest?
    var restore: RestoreRequest?
    var config: SettingsRequestPayload?
    var home: HomeRequest?
    var source: SourceRequest?
    var logs: LogRequest?
    var power: PowerRequest?
    var nightly: NightlyRequest?
    var update: UpdateRequest?
    var drill: DrillRequest?

    enum CodingKeys: String, CodingKey {
        case command, node, app, address, force, fingerprint, seconds, number, release, site, name, digest, config
        case scope, access, backup, mirror
        case home, source
        case logs, power, restore
        case pairingAction = "wish"
        case telemetry, nightly, update, drill
    }

    /// The maximum length in bytes of a node, app or address argument.
    static let maxArgumentLength = 64

    /// Validates the fields that the command uses, and returns the request.
    func request() throws(ParseError) -> ControlRequest {
        switch command {
        case "status": return .status
        case "visits": return .visits
        case "telemetry":
            guard let telemetry else {
                throw ParseError(description: "the \"telemetry\" with its \"action\" is missing")
            }
            if let problem = telemetry.problem { throw ParseError(description: problem) }
            return .telemetry(telemetry)
        case "drain": return .drain(node: try node.map(Self.validateNode))
        case "resume": return .resume(node: try node.map(Self.validateNode))
        // Separate commands, because an older daemon would ignore `app` and drain the whole node.
        case "drain_app":
            return .drainApp(try Self.validateApp(app), node: try node.map(Self.validateNode))
        case "resume_app":
            return .resumeApp(try Self.validateApp(app), node: try node.map(Self.validateNode))
        case "purge_app": return .purgeApp(try Self.validateApp(app))
        case "resign":
            if let address, address.utf8.count > Self.maxArgumentLength {
                throw ParseError(description: "the \"address\" is too long")
            }
            return .resign(address: address)
        case "check_outside": return .checkOutside(name: try site.map(Self.validateHost))
        case "dismiss", "undismiss": return .dismiss(code: name ?? "", isUndo: command == "undismiss")
        case "test_alert": return .testAlert(name: name)
        case "mirror":
            guard let mirror else { throw ParseError(description: "the \"mirror\" with its \"action\" is missing") }
            return .mirror(mirror)
        case "reload": return .reload
        case "config": return .settings(try (config ?? SettingsRequestPayload(action: "")).request())
        case "home":
            guard let home else { throw ParseError(description: "the \"home\" with its \"action\" is missing") }
            return .home(home)
        case "source":
            guard let source else { throw ParseError(description: "the \"source\" with its \"action\" is missing") }
            return .source(source)
        case "webhook":
            guard let name else { throw ParseError(description: "the \"name\" of a source is missing") }
            return .webhook(source: name)
        case "logs":
            if let problem = logs?.problem { throw ParseError(description: problem) }
            return .logs(logs ?? LogRequest())
        case "power":
            guard let power else { throw ParseError(description: "the \"power\" with its \"action\" is missing") }
            _ = try power.node.map(Self.validateNode)
            return .power(power)
        case "nightly":
            guard let nightly else { throw ParseError(description: "the \"nightly\" with its \"action\" is missing") }
            return .nightly(nightly)
        case "update":
            guard let update else { throw ParseError(description: "the \"update\" with its \"action\" is missing") }
            if let problem = update.problem { throw ParseError(description: problem) }
            return .update(update)
        case "support": return .support
        case "drill": return .drill(drill ?? .show)
        case "forget": return .forget(node: try Self.validateNode(node))
        case "roll_back": return .rollBack(release: try release.map(Self.validateRelease))
        case "remove_release": return .removeRelease(release: try Self.validateRelease(release))
        // Separate commands, because an older daemon would ignore `site` and change the main site.
        case "roll_back_site":
            return .rollBack(
                release: try release.map(Self.validateRelease), site: try Self.validateHost(site ?? ""))
        case "remove_site_release":
            return .removeRelease(
                release: try Self.validateRelease(release), site: try Self.validateHost(site ?? ""))
        case "draft_url":
            return .draftURL(release: try Self.validateRelease(release), site: try site.map(Self.validateHost))
        case "remove_site": return .removeSite(site: try Self.validateHost(site ?? ""))
        case "new_token":
            return .newToken(
                name: try TokenValidator.validateName(name),
                digest: try TokenValidator.validateDigest(digest))
        // A separate command, because an older daemon would ignore `scope` and let the token publish every site.
        case "new_scoped_token":
            return .newToken(
                name: try TokenValidator.validateName(name), digest: try TokenValidator.validateDigest(digest),
                scope: try TokenValidator.validateScope(scope))
        case "access": return .access(try AccessRequest.validate(access))
        case "restore":
            guard let restore else { throw ParseError(description: "the \"restore\" with its \"action\" is missing") }
            return .restore(restore)
        case "backup":
            guard let backup else { throw ParseError(description: "the \"backup\" with its \"action\" is missing") }
            return .backup(backup)
        case "tokens": return .tokens
        case "certificate": return .certificate
        case "renew_certificate": return .renewCertificate
        case "revoke_token": return .revokeToken(name: try TokenValidator.validateName(name))
        case "route53_setup", "route53_remove": return .route53Failover(isOn: command == "route53_setup")
        case "rotate_key": return .rotateKey
        case "drop_key": return .dropKey(force: force ?? false)
        case "admit": return .admit(fingerprint: try Self.validateFingerprint(fingerprint))
        case "pair":
            switch pairingAction {
            case "open": return .pair(.open)
            case "close": return .pair(.close)
            case "join": return .pair(.join(fingerprint: try Self.validateFingerprint(fingerprint)))
            default: throw ParseError(description: "the \"wish\" must be open, close or join")
            }
        case "identify": return .identify(node: try Self.validateNode(node), seconds: seconds)
        case "identified":
            guard let number else { throw ParseError(description: "the \"number\" is missing") }
            return .identifyResult(number: number)
        default:
            let quoted = TOMLNode.quoted(command, limit: 32)
            throw ParseError(
                description: "unknown command \(quoted). If you have just updated bramble, restart the daemon")
        }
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

    static func validateRelease(_ name: String?) throws(ParseError) -> String {
        guard let name, (1...64).contains(name.utf8.count) else {
            throw ParseError(
                description: "write the release's number or the first digits of its ID; `bramble releases` lists them")
        }
        return name
    }

    static func validateHost(_ name: String) throws(ParseError) -> HostName {
        guard let host = HostName(Pasted.host(name)) else {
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
}

extension RequestPayload {
    /// Creates the JSON representation of a request.
    init(_ request: ControlRequest) {
        switch request {
        case .status: self.init(command: "status")
        case .visits: self.init(command: "visits")
        case .telemetry(let request): self.init(command: "telemetry", telemetry: request)
        case .identify(let node, let seconds): self.init(command: "identify", node: node, seconds: seconds)
        case .identifyResult(let number): self.init(command: "identified", number: number)
        case .drain(let node): self.init(command: "drain", node: node)
        case .resume(let node): self.init(command: "resume", node: node)
        case .drainApp(let app, let node): self.init(command: "drain_app", node: node, app: app)
        case .resumeApp(let app, let node): self.init(command: "resume_app", node: node, app: app)
        case .purgeApp(let app): self.init(command: "purge_app", app: app)
        case .resign(let address): self.init(command: "resign", address: address)
        case .forget(let node): self.init(command: "forget", node: node)
        case .route53Failover(let isOn): self.init(command: isOn ? "route53_setup" : "route53_remove")
        case .rotateKey: self.init(command: "rotate_key")
        case .dropKey(let force): self.init(command: "drop_key", force: force)
        case .admit(let fingerprint): self.init(command: "admit", fingerprint: fingerprint)
        case .pair(.join(let fingerprint)): self.init(command: "pair", fingerprint: fingerprint, pairingAction: "join")
        case .pair(.open): self.init(command: "pair", pairingAction: "open")
        case .pair(.close): self.init(command: "pair", pairingAction: "close")
        case .rollBack(let release, let site):
            self.init(
                command: site == nil ? "roll_back" : "roll_back_site", release: release, site: site?.description)
        case .removeRelease(let release, let site):
            self.init(
                command: site == nil ? "remove_release" : "remove_site_release", release: release,
                site: site?.description)
        case .draftURL(let release, let site):
            self.init(command: "draft_url", release: release, site: site?.description)
        case .removeSite(let site): self.init(command: "remove_site", site: site.description)
        case .newToken(let name, let digest, .sites): self.init(command: "new_token", name: name, digest: digest)
        case .newToken(let name, let digest, let scope):
            self.init(command: "new_scoped_token", name: name, digest: digest, scope: scope.description)
        case .access(let request): self.init(command: "access", access: request)
        case .restore(let request): self.init(command: "restore", restore: request)
        case .backup(let request): self.init(command: "backup", backup: request)
        case .tokens: self.init(command: "tokens")
        case .revokeToken(let name): self.init(command: "revoke_token", name: name)
        case .certificate: self.init(command: "certificate")
        case .renewCertificate: self.init(command: "renew_certificate")
        case .checkOutside(let name): self.init(command: "check_outside", site: name?.description)
        case .home(let request): self.init(command: "home", home: request)
        case .source(let request): self.init(command: "source", source: request)
        case .webhook(let source): self.init(command: "webhook", name: source)
        case .power(let request): self.init(command: "power", power: request)
        case .nightly(let request): self.init(command: "nightly", nightly: request)
        case .update(let request): self.init(command: "update", update: request)
        case .support: self.init(command: "support")
        case .drill(let request): self.init(command: "drill", drill: request)
        case .logs(let request): self.init(command: "logs", logs: request)
        case .dismiss(let code, let isUndo): self.init(command: isUndo ? "undismiss" : "dismiss", name: code)
        case .testAlert(let name): self.init(command: "test_alert", name: name)
        case .mirror(let request): self.init(command: "mirror", mirror: request)
        case .reload: self.init(command: "reload")
        case .settings(let request): self.init(command: "config", config: SettingsRequestPayload(request))
        }
    }
}
