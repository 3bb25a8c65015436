internal import ClusterState
internal import NodeCore
internal import Publishing

/// The state files in the data directory, by name, in the order in which they are repaired.
public enum StateFileKind: String, CaseIterable, Sendable {
    case inventory, settings, shared, keys, pairing, peers, lease, draining
    /// Exists from the loss of the shared records until they are back, or the owner has given them up.
    case recovering
    case drainedApps = "drained-apps"
    case configuration = "bramble.toml.last"
    case fileBaseline = "files.last"
    case sshKeys = "ssh-keys"
    case cardPassword = "card-password"
    /// The object store creates it. Without a copy, a flipped bit would look like a newer layout.
    case storeFormat = "store/format"
    /// Last, because it tells whether the other files' copies are current.
    case identity

    /// Reads the file as a node would, from the files of an archived data directory. Throws if it is lost.
    public func read(from archive: [String: [UInt8]], in directory: String) throws(NodeFilesError) -> [UInt8]? {
        try StateFile(self, in: directory, archive: archive).readBytes()
    }

    /// Files with secrets are owner-only.
    var mode: UInt32 {
        if self == .storeFormat { return 0o644 }
        return [.inventory, .identity, .peers, .lease, .draining, .drainedApps].contains(self) ? 0o640 : 0o600
    }

    /// Whether earlier versions remove the file, or tell their users to.
    var isRemovable: Bool { [.keys, .pairing, .draining, .sshKeys, .cardPassword].contains(self) }

    /// Whether an outdated copy could let somebody in.
    var grantsAccess: Bool { [.settings, .shared, .sshKeys, .cardPassword].contains(self) }

    /// Whether a well-formed primary beats the copy: it has its own checksum, or the card's boot script writes it.
    var prefersPrimary: Bool { [.settings, .shared, .cardPassword].contains(self) }

    /// Checks a primary that no copy confirms, as far as its format allows.
    func isWellFormed(_ bytes: [UInt8]) -> Bool {
        if self == .settings { return (try? SettingsStore(decoding: bytes)) != nil }
        if self == .shared { return SiteReplication.isIntact(bytes) }
        guard !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else { return false }
        return switch self {
        case .identity: IdentityFile(text: text) != nil
        case .keys: KeyRing(text: text) != nil
        case .pairing: PairingFile(text: text) != nil
        case .lease: LeaseRecord(text: text) != nil
        case .cardPassword: CardPassword(text: text) != nil
        case .storeFormat: text.hasPrefix("bramble-store ") && text.hasSuffix("\n")
        case .fileBaseline: text.contains("}")
        case .configuration: true
        default: text.isEmpty || text.hasSuffix("\n")
        }
    }

    /// Whether other files show that this one has existed, in a directory without an inventory.
    func isImplied(by exists: (String) -> Bool) -> Bool {
        // Only versions that store their settings write these.
        let hasStoredSettings = exists("events") || exists("files.last")
        return hasStoredSettings && (self == .settings || self == .shared && exists("store/active"))
    }
}
