public import ClusterState

/// Says for every kind of shared record and hidden setting whether it belongs in a backup.
///
/// `BackupInventoryTests` fails if the sources have a kind that isn't listed here.
public enum BackupInventory {
    /// What a backup does with a value.
    public enum Treatment: Hashable, Sendable {
        /// Sites, programs and ordinary settings.
        case content
        /// A token, password, certificate or key. A running cluster keeps its own, unless the owner asks.
        case credential
        /// This home's identity, its links, and what it has received over them.
        case homeLink
        /// It only describes the running cluster, for this reason.
        case leftOut(String)
        /// A newer version wrote it. It is backed up, so that this version loses nothing.
        case unknown

        /// Whether a backup has the value.
        public var isBackedUp: Bool { if case .leftOut = self { false } else { true } }
    }

    /// The shared records by kind. Where a kind has several types, the key also has the start of the ID.
    static let records: [String: Treatment] = [
        "release": .content,
        "site": .content,
        "job-state": .content,
        "restored-state": .content,
        "card-state": .content,
        "state-backups": .content,
        "token": .credential,
        "password": .credential,
        "session-counter": .credential,
        "sign-out": .credential,
        "authority": .credential,
        "acme account": .credential,
        "acme certificate": .credential,
        "acme former": .credential,
        "acme history": .credential,
        "acme order": .leftOut("an order expires, and the next one replaces it"),
        "acme txt": .leftOut("the cluster that made the order removes its TXT values"),
        "acme relayed": .leftOut("the challenges of another home's order expire"),
        "acme home": .leftOut("the other home reports its certificate again"),
        "home-receipt": .homeLink,
        "dns-owner": .homeLink,
        "home-link": .leftOut("the state of a connection"),
        "home-release": .leftOut("the other home reports its release again"),
        "home-downloads": .leftOut("transfers in progress"),
        "home-older": .leftOut("found again at the next sync"),
        "home-problems": .leftOut("found again at the next sync"),
        "dns": .leftOut("the worker's report"),
        "restored": .leftOut("each restore writes it again"),
        "worker": .leftOut("names a node by its ID"),
        "working-home": .leftOut("the homes elect one again"),
        "drained": .leftOut("names a node by its ID"),
        "app-drained": .leftOut("names a node by its ID"),
        "state-deletion": .leftOut("names a node by its ID"),
        "hardware": .leftOut("describes a machine"),
        "alert": .leftOut("alerts are raised again if their cause remains"),
        "alert-failure": .leftOut("found again at the next delivery"),
        "dismissed": .leftOut("is mostly about these nodes and this network"),
        "dismissal": .leftOut("belongs to the list of dismissed advice"),
        "update-plan": .leftOut("its bundle isn't in the backup"),
        "update-mark": .leftOut("belongs to the plan of an update"),
        "update-turn": .leftOut("names a node by its ID"),
        "update-node": .leftOut("describes a card"),
        "update-verdict": .leftOut("names a node by its ID"),
        "update-blocked": .leftOut("a bad version undoes itself again, and is blocked again"),
    ]

    /// The hidden settings by the part after `files`.
    static let hiddenSettings: [String: Treatment] = [
        "certificate": .credential,
        "ssh": .credential,
        "backup": .credential,
        "git": .credential,
        "restore": .content,
        "private": .content,
        "homes": .homeLink,
        "received": .homeLink,
        "provisional": .leftOut("the timer of a change that waits to be kept"),
    ]

    /// Returns the treatment of the shared record with this name.
    public static func treatment(ofRecord name: String) -> Treatment {
        let words = name.split(separator: " ", maxSplits: 2)
        guard let kind = words.first else { return .unknown }
        let type = words.dropFirst().first?.prefix { $0 != "-" } ?? ""
        return records["\(kind) \(type)"] ?? records[String(kind)] ?? .unknown
    }

    /// Returns the treatment of a cluster setting. All but the hidden ones are `content`, also those with secrets.
    public static func treatment(of key: SettingKey) -> Treatment {
        guard key.parts.first == "files" else { return .content }
        return key.parts.dropFirst().first.flatMap { hiddenSettings[$0] } ?? .unknown
    }
}
