internal import Alerting

/// An address that people use, and whether it works.
struct VisitorAddress: Codable, Hashable, Sendable {
    /// The way by which visitors arrive.
    enum Kind: String, ExtensibleEnum {
        /// The cluster's own network, a name on the Internet, a tunnel, or a linked home.
        case lan, `public`, tunnel, home

        /// The value for a kind of a newer version.
        static let fallback = Self.public
    }

    /// The result of the last check.
    enum State: String, ExtensibleEnum {
        /// `unknown` means that there was no check yet, or that none is possible.
        case works, down, unknown

        /// The value for a state of a newer version.
        static let fallback = unknown
    }

    /// The way by which visitors arrive.
    var kind: Kind
    /// The text to show.
    var name: String
    /// What a visitor opens; nil if it isn't known.
    var url: String?
    /// Whether it works.
    var state: State
    /// Why it is down or unknown, in full sentences.
    var details: String?

    /// A few words for `bramble status`.
    var text: String {
        let subject = kind == .tunnel || kind == .home ? "\(kind.rawValue) \(name)" : name
        return subject + (state == .works ? " works" : " is \(state.rawValue)")
    }
}
