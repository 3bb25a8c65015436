internal import ClusterState
internal import Deploying
internal import FeatureKit
internal import Settings

/// The cluster's deploy keys and pinned SSH host keys. They are hidden settings, which cross homes as credentials do.
///
/// | key below `files.git` | value |
/// |---|---|
/// | `key.HOST.REPOSITORY` | `DeployKey.storedText`; `REPOSITORY` is `GitAddress.identity` |
/// | `host.HOST.NAME` | the host's public key; `NAME` is its name in `known_hosts`, which includes the port |
struct GitCredentialStore: Sendable {
    /// Why nothing was changed, in full sentences.
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// The max number of deploy keys, and of host keys.
    private static let maxCount = 200

    let settings: any ClusterSettingsAccess

    /// Returns a repository's public deploy key. Makes one if there is none, or if `isReplacing`.
    ///
    /// Only commands call this. If polling made keys too, it could overwrite the one that a command has just printed.
    func publicKey(for address: GitAddress, isReplacing: Bool = false) async throws(Failure) -> String {
        let values = await settings.store.values
        let existing = Self.deployKeys(of: address, in: values)[address.identity]
        if let existing, !isReplacing { return existing.publicLine }
        guard existing != nil || values.keys.count(where: \.isDeployKey) < Self.maxCount else {
            throw Failure(description: "No key was made, because the cluster has \(Self.maxCount) deploy keys already.")
        }
        let key = DeployKey()
        let setting = SettingKey(SettingKey.deployKeyPrefix + [address.host, address.identity])
        try await submit([SettingEdit(setting, to: SharedFile.value(of: key.storedText))])
        return key.publicLine
    }

    /// Forgets the pinned keys of a repository's host, so that the next connection pins the key that it finds.
    func forgetHostKey(of address: GitAddress) async throws(Failure) {
        let prefix = SettingKey.hostKeyPrefix + [address.host]
        let keys = await settings.store.values.keys.filter { $0.parts.starts(with: prefix) }
        if !keys.isEmpty { try await submit(keys.sorted().map { SettingEdit($0, to: nil) }) }
    }

    /// Returns a repository with the keys of its host, and of no other.
    func remote(_ address: GitAddress, token: String) async -> GitRemote {
        let values = await settings.store.values
        var remote = GitRemote(address, token: token)
        remote.deployKeys = Self.deployKeys(of: address, in: values)
        remote.hostKeys = Self.entries(below: SettingKey.hostKeyPrefix + [address.host], in: values).compactMap {
            name, text in
            guard address.hasKnownHostsName(name), let key = SSHPublicKey(line: text) else { return nil }
            return "\(name) \(key.bareLine)"
        }
        return remote
    }

    /// Pins host keys, but never replaces one. If they can't be stored, the next connection tries again.
    func pin(_ hostKeys: [String: String], of address: GitAddress) async {
        let values = await settings.store.values
        let edits = hostKeys.compactMap { name, line -> SettingEdit? in
            let setting = SettingKey(SettingKey.hostKeyPrefix + [address.host, name])
            guard values[setting] == nil, let key = SSHPublicKey(line: line) else { return nil }
            return SettingEdit(setting, to: SharedFile.value(of: key.bareLine))
        }
        guard !edits.isEmpty, values.keys.count(where: \.isHostKey) < Self.maxCount else { return }
        try? await submit(edits)
    }

    private func submit(_ edits: [SettingEdit]) async throws(Failure) {
        if let problem = await settings.commit(edits) { throw Failure(description: problem) }
    }

    private static func deployKeys(of address: GitAddress, in values: SettingValues) -> [String: DeployKey] {
        entries(below: SettingKey.deployKeyPrefix + [address.host], in: values).filter { !$0.key.utf8.contains(0) }
            .compactMapValues(DeployKey.init(storedText:))
    }

    /// Returns the texts directly below a prefix, by the last parts of their keys.
    private static func entries(below prefix: [String], in values: SettingValues) -> [String: String] {
        var entries: [String: String] = [:]
        for (key, value) in values where key.parts.dropLast().elementsEqual(prefix) {
            if let name = key.parts.last { entries[name] = SharedFile.text(of: value) }
        }
        return entries
    }
}
