internal import ControlAPI
internal import NodeCore
internal import Settings
internal import Wire

/// Checks the cluster key in the settings against the keys that the node has stored.
enum ClusterKeyCheck {
    /// Checks that the node has a cluster key, or can get one by pairing.
    static func finding(_ configuration: Configuration) -> Finding {
        guard let sealingKeys = configuration.cluster.sealingKeys else {
            if configuration.cluster.allowsPairing { return checkPairing(configuration) }
            return .problem(
                "cluster key", "there is none", unaffected: "a running daemon: it keeps the key that it has",
                advice: "Run `bramble key new --write FILE` on one node, and put the same key on every other node. Or "
                    + "remove `pairing = false`.")
        }
        if let finding = checkStoredKeys(configuration, sealingKeys) { return finding }
        let olderKeyCount = sealingKeys.keys.count - 1
        let text = olderKeyCount == 0 ? "" : ", and \(HumanFormat.count(olderKeyCount, "older key")) still accepted"
        return .good("cluster key", "\(sealingKeys.newest.fingerprint)\(text)")
    }

    /// Checks a node that has no key in its configuration. Such nodes agree on a key among themselves (pairing).
    private static func checkPairing(_ configuration: Configuration) -> Finding {
        do throws(NodeFilesError) {
            let files = NodeFiles(directory: configuration.node.dataDirectory)
            let record = try files.loadPairing()?.record
            guard let key = try files.effectiveKeys(configured: nil)?.newest.key else {
                return .good("cluster key", "none in the settings: this node pairs with other nodes that have none")
            }
            if record?.isConfigured == true {
                return .warning(
                    "cluster key", "it's no longer in the settings; the node still uses \(key.fingerprint)",
                    unaffected: "the cluster",
                    advice: "Put the line that `sudo bramble key show` prints into [cluster].")
            }
            return .good(
                "cluster key", "\(key.fingerprint), from pairing (\(record?.state.rawValue ?? "closed"))")
        } catch {
            return unreadableKeysFinding(error)
        }
    }

    /// The finding for key files in the data directory that can't be read.
    private static func unreadableKeysFinding(_ error: NodeFilesError) -> Finding {
        let permissionError = NodeFilePermissionError(error)
        return .warning(
            "cluster key", permissionError?.description ?? error.description, unaffected: "a running daemon",
            advice: permissionError == nil ? "See above." : NodeFilePermissionError.advice)
    }

    /// Compares the configured keys with the key ring stored after a rotation; nil if none is stored.
    private static func checkStoredKeys(_ configuration: Configuration, _ configuredKeys: SealingKeys) -> Finding? {
        do throws(NodeFilesError) {
            guard let stored = try NodeFiles(directory: configuration.node.dataDirectory).loadKeyRing() else {
                return nil
            }
            let (ring, fileStatus) = stored.applying(file: configuredKeys)
            let fingerprint = ring.newest.key.fingerprint
            switch fileStatus {
            case .current: return .good("cluster key", fingerprint)
            case .behind:
                let isDropped = KeyStatus.fileStatus(of: configuredKeys, in: ring) == "dropped"
                return .warning(
                    "cluster key",
                    "the settings have \(configuredKeys.newest.fingerprint), but \(fingerprint) has replaced it"
                        + (isDropped ? ", and the old key was dropped" : ""),
                    unaffected: "this node: it has the new key on its disk",
                    advice: "Put the line that `sudo bramble key show` prints into [cluster], on every node. A card "
                        + "made from this file "
                        + "\(isDropped ? "can't join" : "can join only until you drop the old key")."
                )
            case .foreign:
                return .warning(
                    "cluster key",
                    "the settings have \(configuredKeys.newest.fingerprint), which this node's cluster has never used",
                    unaffected: "a running daemon, until it reloads the settings",
                    advice:
                        "Put the old key back (its fingerprint is \(fingerprint)), unless you want to move this node "
                        + "to another cluster.")
            }
        } catch {
            return unreadableKeysFinding(error)
        }
    }
}
