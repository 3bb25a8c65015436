internal import ClusterState
internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Wire

/// A card's `authorized_keys`, as an input to the cluster's SSH keys.
struct SSHKeyInput: Sendable {
    /// What a node last read from the file.
    struct Baseline: Codable, Equatable, Sendable {
        /// The fingerprints of the shared keys, sorted.
        var fingerprints: [String] = []
        /// The SHA-256 of the file; nil if there was none.
        var digest: String?
    }

    /// The keys without options, each once.
    private(set) var keys: [SSHPublicKey] = []
    /// Why the file may be incomplete. Then no key counts as removed.
    private(set) var problem: String?
    private var digest: String?

    /// The path of the file; nil unless this node is a card. The image sets the variable.
    static var cardPath: String? { getenv("BRAMBLE_SSH_KEYS").map { String(cString: $0) } }
    private static let maxSize = 64 << 10

    /// Reads the file. A missing one has no keys.
    init(path: String) {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try WholeFile.read(path, limit: Self.maxSize + 1)
        } catch {
            // The folder of a partition that isn't mounted is empty.
            if error.code != ENOENT || Directory.names(in: path.parentDirectory).isEmpty {
                problem = "\(error). The cluster's SSH keys stay as they are. Check the card in a PC."
            }
            return
        }
        guard bytes.count <= Self.maxSize else {
            problem = "\(path) has more than \(Self.maxSize >> 10) KB, so only this card uses it. Shorten it."
            return
        }
        digest = SharedFile.digest(of: bytes)
        let consequence = "Until then, keys that were taken out of this file still work."
        if bytes.isEmpty {
            problem = "\(path) is empty, as if it was cut off. Delete it, or put a key in. \(consequence)"
        }
        let lines = String(decoding: bytes, as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(\.trimmed)
        for (index, line) in lines.enumerated() where !line.isEmpty && !line.hasPrefix("#") {
            guard let key = SSHPublicKey(line: line) else {
                problem = "\(path):\(index + 1) isn't a complete public SSH key. Correct that line. \(consequence)"
                continue
            }
            if !key.hasOptions, !keys.contains(where: { $0.bareLine == key.bareLine }) { keys.append(key) }
        }
    }

    /// Returns the edits for the keys that were added or removed since `baseline`, and the baseline after them.
    func changes(since baseline: Baseline) -> (edits: [SettingEdit], baseline: Baseline) {
        let (old, new) = (Set(baseline.fingerprints), Set(keys.map(\.fingerprint)))
        let removed = problem == nil ? old.subtracting(new) : []
        let edits =
            keys.filter { !old.contains($0.fingerprint) }.map(SharedFile.edit)
            + removed.sorted().map { SettingEdit(.sshKey(fingerprint: $0), to: nil) }
        let fingerprints = old.union(new).subtracting(removed).sorted()
        return (edits, Baseline(fingerprints: fingerprints, digest: digest ?? (problem == nil ? nil : baseline.digest)))
    }

    /// Returns the file that `list-ssh-keys` reads; nil if there should be none, because its existence starts sshd.
    ///
    /// In a cluster that has never had a key, the card's own file stays in force.
    static func list(of store: SettingsStore, baseline: Baseline) -> String? {
        let keys = SharedFile.sshKeys(in: store.values)
        let hasRevokedOwn = baseline.digest != nil && store.shared.changedKeys.contains(where: \.isSSHKey)
        guard !keys.isEmpty || hasRevokedOwn else { return nil }
        return "# \(baseline.digest ?? "none")\n" + keys.map { $0.bareLine + "\n" }.joined()
    }
}
