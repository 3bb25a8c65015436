internal import ClusterState
internal import LinuxPlatform
public import Settings
internal import WebServer

/// Reads the files that a command sends to the cluster, with the caller's permissions.
public enum SharedFileInput {
    /// Returns the chain and the key as PEM, without anything else that the files contain. Each may have 1 MiB.
    public static func certificate(chainFile: String, keyFile: String) throws(FileEditError) -> String {
        let pair: ServerCertificate
        do throws(SystemError) {
            pair = ServerCertificate(
                chain: try WholeFile.read(chainFile, limit: 1 << 20), key: try WholeFile.read(keyFile, limit: 1 << 20))
        } catch {
            throw FileEditError("\(error). Nothing was changed.")
        }
        if case .unusable(let reason) = pair.warning(at: nil) {
            throw FileEditError("\(chainFile) and \(keyFile) can't be used: \(reason). Nothing was changed.")
        }
        guard let pem = pair.pem, SharedFile.value(of: pem) != nil else {
            throw FileEditError(
                "the chain and the key have more than \(SettingKey.maxValueSize >> 10) KB. Nothing was changed. Remove "
                    + "the certificates that the chain doesn't need.")
        }
        return pem
    }

    /// Returns the key lines of a `.pub` or `authorized_keys` file of at most 64 KiB; `-` is standard input.
    public static func sshKeys(file: String) throws(FileEditError) -> String {
        var keys = AuthorizedKeys()
        try keys.add(try InputFile.readText(file), file: file == "-" ? "standard input" : file)
        return keys.text
    }
}
