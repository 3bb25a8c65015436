internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Settings

/// A home's credentials, with the homes in which they were set.
struct SharedCredentials {
    /// A tunnel, an alert, a copier, a source, a deploy key, the DNS provider, or the account at the issuer.
    struct Credential {
        let secret: SettingKey
        /// All settings that belong to it.
        let keys: [SettingKey]
        /// The home in which its secret was set.
        let author: HomeID
    }

    let all: [Credential]
    private let own: HomeID

    private static let unsharedTunnel = SettingKey(["tunnel", Ingress.Connector.unsharedName])

    /// Whether the tunnel that doesn't cross is another home's, from a version in which all tunnels crossed.
    static func hasReceivedUnsharedTunnel(_ store: SettingsStore, own: HomeID) -> Bool {
        store.values[unsharedTunnel] != nil && SettingRegisters(store).author(of: unsharedTunnel) ?? own != own
    }

    init(_ store: SettingsStore, own: HomeID) {
        let registers = SettingRegisters(store)
        var keys = store.values.keys.filter { $0.crossing == .credential && !$0.isHostKey }.sorted()
        if Self.hasReceivedUnsharedTunnel(store, own: own) { keys.append(Self.unsharedTunnel) }
        self.own = own
        all = keys.filter(\.isSecret).map { secret in
            let section = keys.filter { $0.parts.first == secret.parts.first }
            return Credential(
                secret: secret,
                keys: secret.isEntry || secret.parts[0] == "files"
                    ? [secret] : section,
                author: registers.author(of: secret) ?? own)
        }
    }

    /// Those that have come from other homes. A removed home would take their visitors with them.
    var received: [Credential] { all.filter { $0.author != own } }
}
