internal import Balancing
internal import Settings

extension TunnelSettings {
    /// The row of the settings table.
    static let definition = SettingDefinition.entries(
        "tunnel", \.tunnels, fields: SectionField.tunnel, [.secret, .reloadable, .credential],
        read: { $0.readTunnels(&$1) }, unsharedName: unsharedName,
        removal: { "The tunnel \($0) is removed, so visitors from the Internet no longer get in through it." },
        help: "[a tunnel](tunnels.md) that brings visitors from the Internet",
        comment: "A tunnel that brings visitors from the Internet. Its connector runs on every node that can "
            + "serve. Easier than these\nlines: `sudo bramble tunnel add cloudflare`.\n"
    )
    .heldAfterRestore(as: "tunnels")
    .convertingPasted { fields in
        PastedSettings.convert("name", in: &fields, with: Pasted.name)
        guard fields["kind"]?.text == "cloudflare" else { return }
        PastedSettings.convert("token", in: &fields) { CloudflareToken.find(in: $0) ?? $0 }
    }
}

extension Configuration {
    /// Each `[[tunnel]]`
    var tunnels: [TunnelSettings] {
        get { self[feature: "tunnel", default: []] }
        set { self[feature: "tunnel", default: []] = newValue }
    }

    /// Reads each `[[tunnel]]`.
    fileprivate func readTunnels(_ reader: inout SettingReader) -> [TunnelSettings] {
        var tunnels: [TunnelSettings] = []
        reader.forEachArrayTable("tunnel", keys: SectionField.tunnel.map(\.field.key)) { reader, section in
            let tunnel = reader.read(SectionField.tunnel, in: section, defaults: TunnelSettings())
            if !reader.hasErrors(in: section + ".") {
                for (key, problem) in tunnel.problems + conflicts(of: tunnel, among: tunnels) {
                    reader.report("\(section).\(key)", nil, problem)
                }
            }
            tunnels.append(tunnel)
        }
        if tunnels.count > ConnectorReport.maxPerMessage {
            let problem = SettingProblem(
                "there are \(tunnels.count) tunnels, but the limit is \(ConnectorReport.maxPerMessage)")
            reader.report("tunnel[\(ConnectorReport.maxPerMessage)]", nil, problem)
        }
        return tunnels
    }

    /// The problems with a name or a port that something else has, each with its key.
    private func conflicts(of tunnel: TunnelSettings, among others: [TunnelSettings]) -> [(String, SettingProblem)] {
        if others.contains(where: { $0.name == tunnel.name }) {
            return [("name", SettingProblem("is the name of another tunnel, too", advice: "Give each its own name."))]
        }
        if tunnel.kind == .cloudflare,
            others.contains(where: { $0.token == tunnel.token && $0.isShared != tunnel.isShared })
        {
            let advice =
                "Create another tunnel at Cloudflare: \(TunnelSettings.unsharedName) needs one that no other home runs."
            return [("token", SettingProblem("is the token of another tunnel, too", advice: advice))]
        }
        var owners = [http.port, https.port, cluster.port, cluster.port &+ 1].map { ($0, "Bramble") }
        owners += apps.map { ($0.port, "the app \($0.name)") }
        owners += services.flatMap { [($0.port, "a service"), ($0.targetPort, "a service")] }
        owners += others.flatMap { other in other.ports.map { ($0, "the tunnel \(other.name)") } }
        guard let (port, owner) = owners.first(where: { tunnel.ports.contains($0.0) }) else { return [] }
        let advice =
            "Give the tunnel another port." + (tunnel.ports.count > 1 ? " cloudflared needs the next one, too." : "")
        return [("port", SettingProblem("needs port \(port), which belongs to \(owner)", advice: advice))]
    }
}

extension SectionField<TunnelSettings> {
    /// `[[tunnel]]`
    static let tunnel: [Self] = [
        Self(
            "name", \.name, .string(Element.parseName), isRequired: true, example: "\"vps\"",
            help: "what you call the tunnel: at most 24 lowercase letters, digits and hyphens"),
        Self("kind", \.kind, .choice, help: "`\"cloudflare\"` for cloudflared, or `\"command\"` for any other program"),
        Self(
            "token", \.token, .string(Element.parseToken), isSecret: true,
            help: "the connector's secret, at most 2 KB. It gets it in `TUNNEL_TOKEN`, and in the file `token`"),
        Self(
            "command", \.command, .string(Element.parseCommand),
            example: "\"ssh -N -R 8080:localhost:$PORT tunnel@vps.example.org\"",
            help: "the shell command that starts the connector, at most 1 KB. It must stay in the foreground"),
        Self(
            "files", \.files,
            .value(.table, Element.parseFiles) { TOMLNode.table($0.mapValues(TOMLNode.string)).line }, isSecret: true,
            help: "text files in the connector's folder, such as an SSH key: `{ key = \"…\" }`. They are secret. At "
                + "most 8 files and 10 KB"),
        Self(
            "port", \.port, .integer(1024...65534),
            help: "the port on `localhost` to which the connector sends visitors. cloudflared also uses the next one"),
        Self(
            "trusted_headers", \.configuredHeaders, .list(Element.parseHeader),
            help: "the headers that the far end of a `command` always overwrites: `X-Forwarded-Proto`, and one of "
                + "`X-Forwarded-For`, `X-Real-IP` and `CF-Connecting-IP`"),
    ]
}
