public import Alerting

/// An address that people use, and whether it works.
public struct VisitorAddress: Codable, Hashable, Sendable {
    /// The way by which visitors arrive.
    public enum Kind: String, ExtensibleEnum {
        /// The cluster's own network, a name on the Internet, a tunnel, or a linked home.
        case lan, `public`, tunnel, home

        /// The value for a kind of a newer version.
        public static let fallback = Self.public
    }

    /// The result of the last check.
    public enum State: String, ExtensibleEnum {
        /// `unknown` means that there was no check yet, or that none is possible.
        case works, down, unknown

        /// The value for a state of a newer version.
        public static let fallback = unknown
    }

    /// The way by which visitors arrive.
    public var kind: Kind
    /// The text to show.
    public var name: String
    /// What a visitor opens; nil if it isn't known.
    public var url: String?
    /// Whether it works.
    public var state: State
    /// Why it is down or unknown, in full sentences.
    public var details: String?

    /// Creates an entry.
    public init(_ kind: Kind, _ name: String, url: String? = nil, state: State, details: String? = nil) {
        (self.kind, self.name, self.url, self.state, self.details) = (kind, name, url, state, details)
    }

    /// A few words for `bramble status`.
    public var text: String {
        let subject = kind == .tunnel || kind == .home ? "\(kind.rawValue) \(name)" : name
        return subject + (state == .works ? " works" : " is \(state.rawValue)")
    }
}
