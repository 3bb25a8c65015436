public import Wire

/// What the holder of a token or of a dashboard session may do.
public enum TokenScope: Hashable, Sendable, LosslessStringConvertible {
    /// Upload any site at `/.bramble/api`, and nothing else. Tokens from before there were scopes have this one.
    case sites
    /// Publish one site; nil is the main site.
    case site(HostName?)
    /// Publish one app's program.
    case app(String)
    /// Read the statistics in the dashboard.
    case read
    /// Do everything in the dashboard.
    case admin

    /// The forms of a scope, for messages.
    public static let syntax = "sites, site, site:HOST, app:NAME, read or admin"
    /// The maximum length of an app's name in bytes: one DNS label.
    private static let maxAppNameLength = 63

    /// Parses `sites`, `site`, `site:HOST`, `app:NAME`, `read` or `admin`.
    public init?(_ text: String) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        switch (parts.first, parts.count == 2 ? parts[1] : nil) {
        case ("sites", nil): self = .sites
        case ("site", nil): self = .site(nil)
        case ("read", nil): self = .read
        case ("admin", nil): self = .admin
        case ("site", let name?):
            guard let host = HostName(name) else { return nil }
            self = .site(host)
        case ("app", let name?):
            guard (1...Self.maxAppNameLength).contains(name.utf8.count), name.utf8.allSatisfy(Self.isAppNameByte)
            else { return nil }
            self = .app(String(name))
        default: return nil
        }
    }

    /// The text that ``init(_:)`` parses.
    public var description: String {
        switch self {
        case .sites: "sites"
        case .site(let host): host.map { "site:\($0)" } ?? "site"
        case .app(let name): "app:\(name)"
        case .read: "read"
        case .admin: "admin"
        }
    }

    /// Whether the scope only allows publishing. Only such tokens are shared with linked homes.
    public var isPublishing: Bool { self != .read && self != .admin }

    private static func isAppNameByte(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
            || byte == UInt8(ascii: "-")
    }
}
