internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Publishing
internal import Settings
internal import Synchronization
internal import Wire

/// Tunnels with cloudflared. The status has their connectors, and other kinds are entries of the settings.
final class TunnelRoutes: Sendable {
    struct CloudflareTunnel: Codable, Sendable {
        /// The token, or the whole command that Cloudflare's dashboard shows.
        var token: String
        /// The folder to download cloudflared from; nil for Cloudflare's latest release.
        var from: String?
    }

    struct ConnectorSource: Codable, Sendable {
        var from: String?
    }

    private let node: any NodeAccess
    private let isDownloading = Atomic(false)

    init(node: any NodeAccess) { self.node = node }

    var all: [Route] {
        [
            Route(
                .put, "/api/tunnels/{name}", scope: .admin,
                summary: "Runs cloudflared on all nodes. The first time, it is downloaded, which can take minutes.",
                body: CloudflareTunnel.self, returns: TunnelStatus.self, handler: add),
            Route(
                .post, "/api/tunnels/{name}/update", scope: .admin,
                summary: "Downloads cloudflared again. The nodes change to it one after the other.",
                body: ConnectorSource.self, returns: TunnelStatus.self
            ) { [self] call, source in
                let (name, _) = try target(of: call)
                guard try await status(of: name, call).isCloudflare else {
                    throw APIError.refused(
                        "Bramble can only download cloudflared, and this tunnel has another connector.")
                }
                try await install(for: name, from: source.from)
                return try await status(of: name, call)
            },
            Route(
                .delete, "/api/tunnels/{name}", scope: .admin,
                summary: "Stops a tunnel on all nodes, and removes its settings and its program.",
                returns: SettingsChangeReport.self
            ) { [self] call in
                let (name, program) = try target(of: call)
                _ = try await status(of: name, call)
                let change = try await call.change(.unset(path: "tunnel.\(name)"))
                // A tunnel may have no program.
                _ = try? await call.send(RemoveSite(site: program))
                return change
            },
        ]
    }

    private func add(_ call: Call, _ body: CloudflareTunnel) async throws -> TunnelStatus {
        let (name, program) = try target(of: call)
        let report = try await call.send(GetStatus())
        let existing = report[.tunnels]?.first { $0.name == name }
        var entry = TunnelEntry(name: name, in: report)
        entry.kind = .cloudflare
        do throws(FileEditError) { try entry.setToken(from: body.token) } catch { throw APIError.invalid("\(error)") }
        // The program comes first, so that a failed download changes nothing.
        if body.from != nil || existing?.program == nil || existing?.isCloudflare != true {
            try await install(for: name, from: body.from)
        }
        do {
            try await call.change(.set(path: "tunnel.\(name)", value: entry.value))
        } catch {
            if existing == nil { _ = try? await call.send(RemoveSite(site: program)) }
            throw error
        }
        let added = TunnelStatus(name: name, kind: entry.kind.rawValue, port: entry.port, program: nil, connectors: [])
        return (try? await status(of: name, call)) ?? added
    }

    /// Returns the tunnel's name, and the pseudo host of its program. The error omits the name, which may be a token.
    private func target(of call: Call) throws(APIError) -> (name: String, program: HostName) {
        let name = Pasted.name(try call.required("name"))
        guard TunnelSettings.isValidName(name), let host = AppSite.host(ofTunnel: name) else {
            throw .invalid("A tunnel's name has 1 to 24 small letters, digits and hyphens.")
        }
        return (name, host)
    }

    private func status(of name: String, _ call: Call) async throws(APIError) -> TunnelStatus {
        guard let tunnel = try await call.send(GetStatus())[.tunnels]?.first(where: { $0.name == name }) else {
            throw .notFound("There is no tunnel called \(name).")
        }
        return tunnel
    }

    /// Gives all nodes cloudflared, by running `bramble tunnel download` as a child process.
    private func install(for name: String, from folder: String?) async throws(APIError) {
        guard folder.map(TunnelEntry.isValidDownloadFolder) ?? true else {
            throw .invalid("The folder with cloudflared must be an address that starts with https://.")
        }
        guard !isDownloading.exchange(true, ordering: .acquiring) else {
            throw .refused("This node is already downloading cloudflared. Try again when that has ended.")
        }
        defer { isDownloading.store(false, ordering: .releasing) }
        let problem = await DownloadProcess.run(
            ["tunnel", "download"], for: name, from: folder, controlSocket: node.view.configuration.node.controlSocket)
        if let problem { throw .refused(problem) }
    }
}
