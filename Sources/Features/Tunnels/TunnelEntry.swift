internal import ControlAPI
internal import OperatorTools
internal import Settings
internal import Wire

/// The settings that `bramble tunnel add` writes.
struct TunnelEntry {
    /// The connector's program.
    var kind = TunnelSettings.Kind.command
    /// The connector's secret; empty for none.
    var token = ""
    /// The shell command; empty for a built-in kind.
    var command = ""
    /// The port on `localhost`.
    var port: UInt16
    /// The names of the headers that are believed.
    var trustedHeaders: [String] = []
    /// The text of each file, by name.
    var files: [String: String] = [:]

    /// Creates an entry with the port that the tunnel `name` already has, or else with the first free one.
    init(name: String, in status: StatusReport) {
        let tunnels = status[.tunnels] ?? []
        // Each tunnel gets two ports, because cloudflared needs the next one.
        let used = Set(tunnels.flatMap { [$0.port, $0.port &+ 1] } + (status.apps ?? []).map(\.port))
        // Other homes don't know the unshared tunnel's port, so it lies below those that they choose.
        let start = TunnelSettings.defaultPort - (name == TunnelSettings.unsharedName ? 2 : 0)
        let free = stride(from: start, to: .max - 1, by: 2).first {
            used.isDisjoint(with: [$0, $0 + 1])
        }
        port = tunnels.first { $0.name == name }?.port ?? free ?? TunnelSettings.defaultPort
    }

    /// Whether cloudflared can be downloaded from this URL of a folder.
    static func isValidDownloadFolder(_ url: String) -> Bool {
        url.utf8.count <= 2048 && !url.utf8.contains(0) && (url.hasPrefix("https://") || url.hasPrefix("http://"))
    }

    /// Adds a file, given as `PATH` or `NAME=PATH`.
    mutating func addFile(_ argument: String) throws(FileEditError) {
        let parts = argument.split(separator: "=", maxSplits: 1).map(String.init)
        let hasName = parts.count == 2 && !parts[0].contains("/")
        let path = hasName ? parts[1] : argument
        let name = hasName ? parts[0] : String(path.split(separator: "/").last ?? "")
        guard files[name] == nil else {
            throw FileEditError("two files are called \(TerminalText.escape(name)). Write NAME=PATH to rename one.")
        }
        files[name] = try InputFile.readText(path)
    }

    /// Reads the token from what a person has pasted or piped.
    mutating func setToken(from text: String) throws(FileEditError) {
        guard let found = kind == .cloudflare ? CloudflareToken.find(in: text) : text.trimmed, !found.isEmpty else {
            throw FileEditError(
                kind == .cloudflare
                    ? "that has no token of a Cloudflare tunnel, so nothing was changed. Copy the whole command from "
                        + "the tunnel's page in Cloudflare's dashboard. The token is its long word that starts with eyJ."
                    : "the token is empty, so nothing was changed.")
        }
        token = found
    }

    /// The value for `bramble config set tunnel.NAME`. It has the secret fields even if they are empty, because missing
    /// ones would keep their old values.
    var value: String {
        TOMLNode.table([
            "kind": .string(kind.rawValue), "token": .string(token), "command": .string(command),
            "files": .table(files.mapValues(TOMLNode.string)), "port": .integer(Int64(port)),
            "trusted_headers": .array(trustedHeaders.map(TOMLNode.string)),
        ]).line
    }
}
