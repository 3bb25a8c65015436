internal import Wire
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
    /// The text of each file, by name.
    public var files: [String: String] = [:]

    /// Creates an entry with the port that the tunnel `name` already has, or else with the first free one.
    public init(name: String, in status: StatusReport) {
        let tunnels = status.tunnels ?? []
        // Each tunnel gets two ports, because cloudflared needs the next one.
        let used = Set(tunnels.flatMap { [$0.port, $0.port &+ 1] } + (status.apps ?? []).map(\.port))
        // Other homes don't know the unshared tunnel's port, so it lies below those that they choose.
        let start = Configuration.Tunnel.defaultPort - (name == Configuration.Tunnel.unsharedName ? 2 : 0)
        let free = stride(from: start, to: .max - 1, by: 2).first {
            used.isDisjoint(with: [$0, $0 + 1])
        }
        port = tunnels.first { $0.name == name }?.port ?? free ?? Configuration.Tunnel.defaultPort
    }

    /// Whether cloudflared can be downloaded from this URL of a folder.
    public static func isValidMirror(_ url: String) -> Bool {
        url.utf8.count <= 2048 && !url.utf8.contains(0) && (url.hasPrefix("https://") || url.hasPrefix("http://"))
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
            "files": .table(files.mapValues(TOMLNode.string)), "port": .integer(Int64(port)),
            "trusted_headers": .array(trustedHeaders.map(TOMLNode.string)),
        ]).line
    }
}
