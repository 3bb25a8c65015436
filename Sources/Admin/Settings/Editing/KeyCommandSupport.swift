internal import NodeCore
public import Wire

/// Generates and looks up cluster keys for the `bramble key` commands.
public enum KeyCommandSupport {
    /// A newly generated cluster key.
    public struct NewKey: Sendable {
        private let key: ClusterKey

        /// Generates a key from the system's random source.
        public init() { self.init(.generate()) }

        init(_ key: ClusterKey) { self.key = key }

        /// The key in its text form. Secret.
        public var text: String { key.text }

        /// The key's fingerprint, which is safe to display.
        public var fingerprint: String { key.fingerprint }

        /// The `[cluster]` section for bramble.toml with this key. Secret.
        public var tomlSnippet: String { "[cluster]\nkey = \"\(key.text)\"\n" }

        /// Inserts the key into the file at `path` (see `KeyInsertion`).
        public func write(toFileAt path: String) throws(FileEditError) {
            try KeyInsertion.insert(key, intoFileAt: path)
        }
    }

    /// This node's newest cluster key, which a new SD card needs in order to join the cluster. Secret.
    public struct CurrentKey: Sendable {
        private let key: ClusterKey
        /// Whether this key is the first key in the configuration file.
        public let isInFile: Bool

        /// Loads the newest key of the configured node; nil if it has none. Throws if the node's files can't be read.
        public init?(of configuration: Configuration) throws {
            guard let ring = try KeyCommandSupport.loadKeyRing(of: configuration) else { return nil }
            key = ring.newest.key
            isInFile = key == configuration.cluster.sealingKeys?.newest
        }

        /// The key in its text form. Secret.
        public var text: String { key.text }

        /// The key's fingerprint, which is safe to display.
        public var fingerprint: String { key.fingerprint }

        /// The `[cluster]` section for bramble.toml with this key. Secret.
        public var tomlSnippet: String { "[cluster]\nkey = \"\(key.text)\"\n" }
    }

    /// Returns the fingerprints of the configured node's keys, newest first; empty if it has none. Throws if the node's
    /// files can't be read.
    public static func fingerprints(of configuration: Configuration) throws -> [String] {
        try loadKeyRing(of: configuration)?.entries.map(\.key.fingerprint) ?? []
    }

    /// Loads the node's effective keys. Throws `NodeFilePermissionError` if the user may not read them.
    private static func loadKeyRing(of configuration: Configuration) throws -> KeyRing? {
        guard configuration.cluster.sealingKeys != nil || configuration.cluster.allowsPairing else { return nil }
        do throws(NodeFilesError) {
            return try NodeFiles(directory: configuration.node.dataDirectory).effectiveKeys(
                configured: configuration.cluster.sealingKeys)
        } catch {
            if let permissionError = NodeFilePermissionError(error) { throw permissionError }
            throw error
        }
    }

    /// Parses a key's text form and returns its fingerprint.
    public static func fingerprint(ofKey text: String) throws(KeyError) -> String { try ClusterKey(text).fingerprint }
}
