public import ClusterState

/// A request about the dashboard's passwords and sessions. It never contains a password, only its hash.
public enum AccessRequest: Codable, Hashable, Sendable {
    /// Sets the password of a role, or removes it if `hash` is nil. Either ends the role's sessions.
    case setPassword(role: DashboardRole, hash: String?)
    /// Sets the admin password if the cluster has never had one.
    case setFirstPassword(hash: String)
    /// Ends a session, which would expire at this hour of the session clock.
    case signOut(session: UInt64, role: DashboardRole, expiry: UInt64)
    /// Returns this node's ``SetupReport``.
    case setupReport

    enum CodingKeys: String, CodingKey {
        case setPassword = "set_password"
        case setFirstPassword = "set_first_password"
        case signOut = "sign_out"
        case setupReport = "setup_report"
    }

    /// The bcrypt costs that are accepted. A higher one would let each guess occupy a Pi for seconds.
    private static let hashPrefixes = ["$2b$10$", "$2b$11$", "$2b$12$"]
    private static let hashLength = 60

    /// Whether a text is a bcrypt hash as `bramble password` makes it.
    public static func isValidHash(_ text: String) -> Bool {
        text.utf8.count == hashLength && hashPrefixes.contains(where: text.hasPrefix)
            && text.dropFirst(7).allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "/") }
    }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension AccessRequest: ControlOperation {
    public static let signature = Signature.nested("access")

    public var permissions: [Permission] {
        switch self {
        case .setupReport: [.group, .peers]
        case .setPassword(.read, _): [.group]
        case .setPassword, .setFirstPassword, .signOut: [.dashboardAdmin]
        }
    }

    public var persistence: Persistence {
        switch self {
        case .setPassword(let role, let hash):
            .credential("the \(role.passwordName) is \(hash == nil ? "removed" : "set")")
        case .setFirstPassword: .credential("the admin password is set")
        case .signOut: .credential("you are signed out")
        case .setupReport: .none
        }
    }

    public func validate() throws(Refusal) {
        switch self {
        case .setPassword(_, let hash?), .setFirstPassword(let hash):
            guard Self.isValidHash(hash) else {
                throw Refusal("the \"hash\" must be a bcrypt hash with a cost of 10 to 12")
            }
        case .setPassword, .signOut, .setupReport: break
        }
    }
}

extension Permission {
    /// Who may make somebody the dashboard's admin.
    static let dashboardAdmin = root(
        otherwise: "Nothing was changed. The dashboard's admin can do all that root can, so this needs root. Use sudo.")
}

extension DashboardRole {
    /// What messages call the password of this role.
    public var passwordName: String { self == .admin ? "admin password" : "read-only password" }
}
