public import HomeRecords

/// Who the dialing side claims to be. It is the PSK identity of the inner TLS, and so selects the key.
public enum LinkCredential: Hashable, Sendable {
    /// A home, with the key of the pair. A node that asks its own worker names its own home.
    case home(HomeID)
    /// One of the two sides of an invitation, with the invitation's key.
    case invitation(id: String)

    init?(_ identity: String) {
        let parts = identity.split(separator: ":")
        guard parts.count == 2, parts[1].utf8.count == 16, let value = UInt64(parts[1], radix: 16) else { return nil }
        switch parts[0] {
        case "home": self = .home(HomeID(value))
        case "invitation": self = .invitation(id: String(parts[1]))
        default: return nil
        }
    }

    var identity: String {
        switch self {
        case .home(let id): "home:\(id)"
        case .invitation(let id): "invitation:\(id)"
        }
    }
}
