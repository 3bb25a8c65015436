public import ClusterState
internal import Crypto
internal import Wire

extension SettingKey {
    /// The owner's certificate chain and its private key, as one PEM text, so that they always match.
    public static let certificate = SettingKey(["files", "certificate"])

    /// The key of one SSH key of the cards. Each has its own, so a removal outlasts the files that still have it.
    public static func sshKey(fingerprint: String) -> SettingKey { SettingKey(["files", "ssh", fingerprint]) }

    /// Whether the value is the content of a file.
    public var isFile: Bool { parts.first == "files" }

    /// Whether the value lets somebody log in as root, so that only root may change it.
    public var isSSHKey: Bool { parts.starts(with: ["files", "ssh"]) }
}

/// Translates between files and the cluster's values.
public enum SharedFile {
    /// Returns the value for a file's text; nil if it exceeds `SettingKey.maxValueSize`.
    public static func value(of text: String) -> String? {
        let value = TOMLNode.string(text).line
        return value.utf8.count <= SettingKey.maxValueSize ? value : nil
    }

    /// Returns the text in a value; nil if there is none.
    public static func text(of value: String?) -> String? { value.flatMap(LineParser.value)?.text }

    /// Returns the SHA-256 of a file, as `sha256sum` prints it.
    public static func digest(of bytes: [UInt8]) -> String { SHA256.hash(data: bytes).map(\.hexadecimal).joined() }

    /// Returns the valid SSH keys among the cluster's values, sorted by fingerprint.
    public static func sshKeys(in values: SettingValues) -> [SSHPublicKey] {
        values.filter(\.key.isSSHKey).sortedByKey.compactMap { entry in
            let key = text(of: entry.value).flatMap { SSHPublicKey(line: $0) }
            guard let key, !key.hasOptions, entry.key == .sshKey(fingerprint: key.fingerprint) else { return nil }
            return key
        }
    }

    /// Returns the edit that adds an SSH key.
    public static func edit(adding key: SSHPublicKey) -> SettingEdit {
        SettingEdit(.sshKey(fingerprint: key.fingerprint), to: value(of: key.line))
    }
}
