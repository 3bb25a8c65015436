public import ControlAPI
public import Settings

/// The settings that `bramble tunnel add` writes.
public struct TunnelEntry {
    /// The connector's program.
    public var kind = Configuration.Tunnel.Kind.command
    /// The connector's secret; empty for none.
    public var token = ""
    /// The shell command; empty for a built-in kind.
    public var command = ""
    /// The port on `localhost`.
    public var port: UInt16
    /// The names of the headers that are believed.
    public var trustedHeaders: [String] = []
    private var files: [String: TOMLNode] = [:]

    /// Creates an entry with the port that the tunnel `name` already has, or else with the first free one.
    public init(name: String, in status: StatusReport) {
        let tunnels = status.tunnels ?? []
        // Each tunnel gets two ports, because cloudflared needs the next one.
        let used = Set(tunnels.flatMap { [$0.port, $0.port &+ 1] } + (status.apps ?? []).map(\.port))
        let free = stride(from: Configuration.Tunnel.defaultPort, to: .max - 1, by: 2).first {
            used.isDisjoint(with: [$0, $0 + 1])
        }
        port = tunnels.first { $0.name == name }?.port ?? free ?? Configuration.Tunnel.defaultPort
    }

    /// Adds a file, given as `PATH` or `NAME=PATH`.
    public mutating func addFile(_ argument: String) throws(FileEditError) {
        let parts = argument.split(separator: "=", maxSplits: 1).map(String.init)
        let hasName = parts.count == 2 && !parts[0].contains("/")
        let path = hasName ? parts[1] : argument
        let name = hasName ? parts[0] : String(path.split(separator: "/").last ?? "")
        guard files[name] == nil else {
            throw FileEditError("two files are called \(TerminalText.escape(name)). Write NAME=PATH to rename one.")
        }
        files[name] = .string(try InputFile.readText(path))
    }

    /// Reads the token from what a person has pasted or piped.
    public mutating func setToken(from text: String) throws(FileEditError) {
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
    public var value: String {
        TOMLNode.table([
            "kind": .string(kind.rawValue), "token": .string(token), "command": .string(command),
            "files": .table(files), "port": .integer(Int64(port)),
            "trusted_headers": .array(trustedHeaders.map(TOMLNode.string)),
        ]).line
    }
}
