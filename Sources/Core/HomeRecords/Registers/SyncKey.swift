public import ClusterState
public import Publishing
internal import Releases
public import Wire

/// Names one of the registers that linked homes share.
public enum SyncKey: Hashable, Comparable, Sendable {
    /// A setting.
    case setting(SettingKey)
    /// The token without a scope in a slot.
    case token(UInt64)
    /// The token for one site or app in a slot. Homes of older versions ignore it.
    case scopedToken(UInt64)
    /// The current release of the main site.
    case mainSite
    /// The current release of a hosted site, or an app's program.
    case hostedSite(HostName)
    /// The last release of the main site that lost against a concurrent one in this home.
    case supersededMain(HomeID)
    /// The same for a hosted site.
    case supersededHosted(HostName, HomeID)

    /// Returns the key of a site's current release; nil is the main site.
    public static func site(_ host: HostName?) -> SyncKey { host.map(hostedSite) ?? .mainSite }

    /// Returns the key of a site's release that lost in a home.
    package static func superseded(_ host: HostName?, in home: HomeID) -> SyncKey {
        host.map { .supersededHosted($0, home) } ?? .supersededMain(home)
    }

    /// The setting, if the key names one.
    public var setting: SettingKey? { if case .setting(let key) = self { key } else { nil } }

    /// The host, if the key belongs to a hosted site.
    public var host: HostName? {
        switch self {
        case .hostedSite(let host), .supersededHosted(let host, _): host
        case .setting, .token, .scopedToken, .mainSite, .supersededMain: nil
        }
    }

    /// Whether the value is the release that a site serves.
    public var isSite: Bool { self == .site(host) }

    /// Whether the value is a release that only goes on a site's list.
    public var isSuperseded: Bool {
        switch self {
        case .supersededMain, .supersededHosted: true
        case .setting, .token, .scopedToken, .mainSite, .hostedSite: false
        }
    }

    /// The path that the key makes private while it has a value.
    package var protectedPath: String? {
        setting.flatMap { $0.isProtection && $0.parts.count >= 2 ? $0.parts[1] : nil }
    }

    /// Whether the key makes a path private, or keeps it closed in some releases.
    package var restrictsPages: Bool { protectedPath != nil || setting?.isClosedPagesEntry == true }

    /// Whether a value wins over a concurrent removal, which would open pages or delete a release.
    package var isAddWins: Bool { isSite || setting?.isProtectedArea == true }

    /// Whether the key names a token's slot.
    var isToken: Bool { tokenSlot != nil }

    /// The slot, if the key names one.
    var tokenSlot: TokenSlot? {
        switch self {
        case .token(let number): TokenSlot(.unscoped, number)
        case .scopedToken(let number): TokenSlot(.scoped, number)
        default: nil
        }
    }

    /// Returns the key of a token's slot; nil if its tokens stay in their home.
    static func key(of slot: TokenSlot) -> SyncKey? {
        switch slot.group {
        case .unscoped: .token(slot.number)
        case .scoped: .scopedToken(slot.number)
        case .local: nil
        }
    }
}

/// The value of a register.
public enum SyncValue: Hashable, Sendable {
    /// A setting's value, as one line of TOML. It may be secret.
    case text(String)
    /// A publishing token.
    case token(UploadToken)
    /// A release without its number, because each home numbers its releases itself.
    case release(PublishedRelease)

    /// The release, if the value is one.
    public var release: PublishedRelease? { if case .release(let release) = self { release } else { nil } }

    /// The setting's value, if the value is one.
    public var text: String? { if case .text(let text) = self { text } else { nil } }
}

extension SyncValue? {
    /// Identifies the value; 0 for none. It leaves out a release's time and origin.
    package var fingerprint: UInt64 {
        switch self {
        case nil: 0
        case .text(let text): Checksum64.of(text.utf8) | 1
        case .token(let token): Checksum64.of(token.digest) | 1
        case .release(let release): Checksum64.of(release.edition.release.bytes) | 1
        }
    }
}
