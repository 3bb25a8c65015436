public import ControlAPI
public import Settings

extension TunnelEntry {
    /// Adds a file, given as `PATH` or `NAME=PATH`.
    public mutating func addFile(_ argument: String) throws(FileEditError) {
        let parts = argument.split(separator: "=", maxSplits: 1).map(String.init)
        let hasName = parts.count == 2 && !parts[0].contains("/")
        let path = hasName ? parts[1] : argument
        let name = hasName ? parts[0] : String(path.split(separator: "/").last ?? "")
        guard files[name] == nil else {
            throw FileEditError("two files are called \(TerminalText.escape(name)). Write NAME=PATH to rename one.")
        }
        files[name] = try InputFile.readText(path)
    }
}
