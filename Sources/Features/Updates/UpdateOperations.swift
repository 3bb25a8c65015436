/// A request about updates of the cards' system. Any node can handle it, and each is answered within seconds.
public struct UpdateRequest: Codable, Hashable, Sendable {
    /// What to do. The reply to each of a user's actions has ``UpdateReply/status``, which already shows the change.
    public enum Action: String, CaseIterable, Codable, Hashable, Sendable {
        /// Returns the status.
        case status
        /// Starts an update to the stored bundle `digest`, or to the bundle at `url`. With neither, it installs
        /// ``UpdateStatus/available``. A download continues in the background.
        case start
        /// Answers the question of the state ``UpdateStatus/State/asking`` with yes.
        case proceed = "continue"
        /// Stops the download or the rollout.
        case cancel
        /// Starts the other slot on the nodes, one after the other, and blocks the version that they leave.
        case rollback
        /// Between nodes: says where this node's web server listens, to a node that checks it.
        case local
    }

    /// The maximum length of `url` in bytes.
    public static let maxURLLength = 2048

    /// What to do.
    public var action: Action
    /// The SHA-256 of a bundle, as 64 lowercase hexadecimal digits.
    public var digest: String?
    /// The `http` or `https` URL of a bundle. It can contain a secret.
    public var url: String?
    /// For `start` and `rollback`: whether the last healthy node may go out of service without the question.
    public var allowsDowntime: Bool?
    /// For `start`: whether to lift a block of the bundle's version.
    public var retries: Bool?
    /// For `rollback`: whether to start a version that may show closed pages.
    public var force: Bool?

    enum CodingKeys: String, CodingKey {
        case action, digest, url, force
        case allowsDowntime = "allow_downtime"
        case retries = "retry"
    }

    /// Creates a request.
    public init(_ action: Action, digest: String? = nil, url: String? = nil, allowsDowntime: Bool? = nil) {
        (self.action, self.digest, self.url, self.allowsDowntime) = (action, digest, url, allowsDowntime)
    }

    /// Whether `text` begins like the URL of a bundle, as opposed to a path.
    public static func isURL(_ text: String) -> Bool {
        ["http://", "https://"].contains { text.prefix(8).lowercased().hasPrefix($0) }
    }

    /// Why the request is invalid; nil if it is valid.
    public var problem: String? {
        if let digest, digest.utf8.count != 64 || !digest.allSatisfy("0123456789abcdef".contains) {
            return "the \"digest\" must be a SHA-256: 64 hexadecimal digits in lower case"
        }
        guard let url else { return nil }
        guard digest == nil else { return "give either a \"digest\" or a \"url\"" }
        guard url.utf8.count <= Self.maxURLLength else { return "the URL is longer than \(Self.maxURLLength) bytes" }
        guard Self.isURL(url), url.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return "the URL must begin with https:// or http://, and have only ASCII characters and no spaces"
        }
        return Self.mistake(inName: String(url.prefix { $0 != "?" && $0 != "#" }))
    }

    /// Why a file with this name can't be a bundle, if it is one of the other files of a release.
    public static func mistake(inName name: String) -> String? {
        let (name, advice) = (name.lowercased(), "An update is a file whose name ends in .raucb")
        if name.hasSuffix(".deb") { return "that's a package, which apt installs. \(advice)" }
        if name.hasSuffix(".img") || name.hasSuffix(".img.xz") {
            return "that's an image for flashing a card. \(advice)"
        }
        return name.hasSuffix(".json") ? "that's a list of updates, for the setting update.from. \(advice)" : nil
    }
}

/// The line that hands a bundle to the daemon on the publish socket. The file's descriptor comes with it, and the
/// answer is a ``ControlReply`` with ``UpdateReply/digest``. Nothing is installed until a `start` request.
public struct BundleUpload: Codable, Hashable, Sendable {
    /// Always true. Its key tells this line from the others on the socket.
    public var isBundle = true

    enum CodingKeys: String, CodingKey {
        case isBundle = "update_bundle"
    }

    /// Creates the line.
    public init() {}
}

/// The result of an ``UpdateRequest`` or a ``BundleUpload``.
public struct UpdateReply: Codable, Hashable, Sendable {
    /// For a user's request: the status afterwards.
    public var status: UpdateStatus?
    /// For an upload: the SHA-256 of the stored bundle.
    public var digest: String?
    /// For `local`: the node's `[http] addresses`, which are empty if its web server listens on all.
    public var webAddresses: [String]?
    /// For `local`: the node's `[https] port`. Earlier versions leave it out.
    public var httpsPort: UInt16?

    enum CodingKeys: String, CodingKey {
        case status, digest
        case webAddresses = "web_addresses"
        case httpsPort = "https_port"
    }

    /// Creates a reply.
    public init(
        status: UpdateStatus? = nil, digest: String? = nil, webAddresses: [String]? = nil, httpsPort: UInt16? = nil
    ) {
        (self.status, self.digest, self.webAddresses, self.httpsPort) = (status, digest, webAddresses, httpsPort)
    }
}

extension ControlReply {
    /// Makes the success reply to an update request.
    public static func update(_ update: UpdateReply, message: String? = nil) -> ControlReply {
        ControlReply(ok: true, message: message, update: update)
    }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension UpdateRequest: ControlOperation {
    public static let signature = Signature.nested("update")

    public var permissions: [Permission] { [action == .local ? .peers : action == .status ? .group : .updates] }
    public var persistence: Persistence { [.status, .local].contains(action) ? .none : .records }

    public func validate() throws(Refusal) { if let problem { throw Refusal(problem) } }
}

extension Permission {
    /// Who may hand over a bundle or control an update.
    public static let updates = daemonUser(
        otherwise: "Nothing was changed. An update restarts the nodes, so this needs root. Use sudo.")
}
