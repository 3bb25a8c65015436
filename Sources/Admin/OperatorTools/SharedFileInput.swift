public import Settings

/// Reads the files that a command sends to the cluster, with the caller's permissions.
public enum SharedFileInput {
    /// Returns the key lines of a `.pub` or `authorized_keys` file of at most 64 KiB; `-` is standard input.
    public static func sshKeys(file: String) throws(FileEditError) -> String {
        var keys = AuthorizedKeys()
        try keys.add(try InputFile.readText(file), file: file == "-" ? "standard input" : file)
        return keys.text
    }
}
