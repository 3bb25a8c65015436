internal import Balancing

extension Configuration {
    /// A `[[tunnel]]` section: a connector that runs on every node that can serve, and brings visitors from outside.
    public struct Tunnel: Hashable, Sendable {
        /// The connector's program.
        public enum Kind: String, CaseIterable, Sendable {
            /// Whatever `command` starts.
            case command
            /// Cloudflare's `cloudflared`.
            case cloudflare
        }

        /// A header that describes the visitor.
        public enum Header: String, CaseIterable, Sendable, CustomStringConvertible {
            /// The visitor's address.
            case cfConnectingIP = "CF-Connecting-IP"
            /// The visitor's address.
            case realIP = "X-Real-IP"
            /// A list whose last entry is the visitor's address.
            case forwardedFor = "X-Forwarded-For"
            /// Whether the visitor has used HTTPS.
            case forwardedProto = "X-Forwarded-Proto"

            /// The header's name.
            public var description: String { rawValue }
        }

        /// The name of the tunnel that linked homes don't get, so that its host names always lead to this home.
        public static let unsharedName = "this-home"
        /// The port of the first tunnel.
        public static let defaultPort: UInt16 = 7390
        /// The maximum size of a token in bytes.
        public static let maxTokenSize = 2 << 10
        /// The maximum size of all files together. With the other limits, a launch fits into one line of a `UnixChannel`.
        public static let maxFilesSize = 10 << 10
        private static let maxCommandSize = 1 << 10
        private static let maxFiles = 8

        /// The tunnel's name.
        public var name = ""
        /// The connector's program.
        public var kind = Kind.command
        /// The secret with which the connector signs in; empty if it needs none.
        public var token = ""
        /// The shell command that starts the connector; empty for a built-in kind.
        public var command = ""
        /// The text of each file in the connector's working directory. It is secret.
        public var files: [String: String] = [:]
        /// The loopback port at which the node accepts the connector's requests.
        public var port = Self.defaultPort
        /// The `trusted_headers` of the kind `command`.
        var configuredHeaders: [Header] = []

        /// Creates a tunnel with default settings.
        public init() {}

        /// Whether linked homes run it too.
        public var isShared: Bool { name != Self.unsharedName }

        /// The headers that the far end always overwrites, so that no visitor can forge them.
        public var trustedHeaders: [Header] {
            kind == .cloudflare ? [.cfConnectingIP, .forwardedProto] : configuredHeaders
        }

        /// The loopback port at which the connector answers `/ready`; nil if its kind doesn't.
        public var readinessPort: UInt16? { kind == .cloudflare ? port &+ 1 : nil }

        /// Whether the connector is a program that the cluster distributes.
        public var needsProgram: Bool {
            kind == .cloudflare || command.contains("$PROGRAM") || command.contains("${PROGRAM}")
        }

        fileprivate var ports: [UInt16] { [port] + (readinessPort.map { [$0] } ?? []) }
    }

    /// Reads each `[[tunnel]]`.
    mutating func readTunnels(_ reader: inout SettingReader) {
        var tunnels: [Tunnel] = []
        reader.forEachArrayTable("tunnel", keys: SectionField.tunnel.map(\.field.key)) { reader, section in
            let tunnel = reader.read(SectionField.tunnel, in: section, defaults: Tunnel())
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
        self.tunnels = tunnels
    }

    /// The problems with a name or a port that something else has, each with its key.
    private func conflicts(of tunnel: Tunnel, among others: [Tunnel]) -> [(String, SettingProblem)] {
        if others.contains(where: { $0.name == tunnel.name }) {
            return [("name", SettingProblem("is the name of another tunnel, too", advice: "Give each its own name."))]
        }
        if tunnel.kind == .cloudflare,
            others.contains(where: { $0.token == tunnel.token && $0.isShared != tunnel.isShared })
        {
            let advice =
                "Create another tunnel at Cloudflare: \(Tunnel.unsharedName) needs one that no other home runs."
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

extension Configuration.Tunnel: CustomStringConvertible {
    /// A one-line summary, without the secrets and the command.
    public var description: String { "\(name): \(kind.rawValue) at port \(port)" }
}

/// Parsing and validation. No message includes a token, or the name or text of a file.
extension Configuration.Tunnel {
    /// Whether `name` can be a tunnel's name.
    public static func isValidName(_ name: String) -> Bool {
        name.utf8.count <= ConnectorReport.maxNameLength && !name.hasSuffix("-")
            && (try? Configuration.App.parseName(.string(name))) != nil
    }

    static func parseName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try SettingParser.string(node)
        guard isValidName(name) else {
            throw SettingProblem(
                "must be 1 to \(ConnectorReport.maxNameLength) small letters, digits and hyphens, such as \"cloudflare\""
            )
        }
        return name
    }

    static func parseToken(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard node != SecretMask.node else { throw SecretMask.problem() }
        guard let token = node.text, token.utf8.count <= maxTokenSize,
            token.utf8.allSatisfy({ (0x20..<0x7F).contains($0) })
        else { throw SettingProblem("must be one line of at most \(maxTokenSize >> 10) KB of ASCII text, in quotes") }
        return token
    }

    static func parseCommand(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard let command = node.text, command.utf8.count <= maxCommandSize, isPlainText(command) else {
            throw SettingProblem("must be a command line of at most \(maxCommandSize >> 10) KB, in quotes")
        }
        return command
    }

    static func parseFiles(_ node: TOMLNode) throws(SettingProblem) -> [String: String] {
        guard let fields = node.fields, fields.count <= maxFiles else {
            throw SettingProblem("must be at most \(maxFiles) names, each with the text of a file: { key = \"…\" }")
        }
        var files: [String: String] = [:]
        for (name, node) in fields.sorted(by: { $0.key < $1.key }) {
            guard TOMLNode.isBareKey(name.replacing(".", with: "_")), name.utf8.count <= 64, !name.hasPrefix("."),
                name != "token"
            else {
                throw SettingProblem(
                    "has a name that isn't allowed",
                    advice: "Use 1 to 64 letters, digits, dots, hyphens and underscores. Don't start with a dot, and "
                        + "don't call a file token.")
            }
            guard node != SecretMask.node else { throw SecretMask.problem(for: name) }
            guard let text = node.text, isPlainText(text) else { throw SettingProblem("can only have text files") }
            files[name] = text
        }
        guard files.values.reduce(0, { $0 + $1.utf8.count }) <= maxFilesSize else {
            throw SettingProblem("can have at most \(maxFilesSize >> 10) KB in all files together")
        }
        return files
    }

    static func parseHeader(_ node: TOMLNode) throws(SettingProblem) -> Header {
        let name = try SettingParser.string(node).lowercased()
        guard let header = Header.allCases.first(where: { $0.rawValue.lowercased() == name }) else {
            throw SettingProblem("must be \(HumanFormat.list(Header.allCases.map(\.rawValue), "or"))")
        }
        return header
    }

    private static func isPlainText(_ text: String) -> Bool {
        text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F || "\t\n\r".utf8.contains($0) }
    }

    /// The problems with combinations of valid fields, each with its key.
    fileprivate var problems: [(String, SettingProblem)] {
        guard kind == .command else {
            let unused = [("command", command.isEmpty), ("files", files.isEmpty)]
            var problems = (unused + [("trusted_headers", configuredHeaders.isEmpty)]).filter { !$0.1 }.map {
                ($0.0, SettingProblem("can't be used with kind = \"cloudflare\"", advice: "Remove it."))
            }
            if !CloudflareToken.isValid(token) {
                let advice = "Run `bramble tunnel add cloudflare`, and paste the command from Cloudflare's dashboard."
                let message = token.isEmpty ? "is missing" : "isn't the token of a Cloudflare tunnel"
                problems.append(("token", SettingProblem(message, advice: advice)))
            }
            return problems
        }
        if command.allSatisfy(\.isWhitespace) {
            return [("command", SettingProblem("is missing", advice: "Add it, or kind = \"cloudflare\"."))]
        }
        if hasTokenInArguments {
            let advice =
                "Every user could see it there. Name the file token, or set a variable: API_KEY=$TUNNEL_TOKEN program."
            return [("command", SettingProblem("would put the token on a command line", advice: advice))]
        }
        guard configuredHeaders.count(where: { $0 != .forwardedProto }) > 1 else { return [] }
        let advice = "Keep the one that your proxy overwrites."
        return [("trusted_headers", SettingProblem("has several headers for the visitor's address", advice: advice))]
    }

    /// Whether the command has the token, or expands it anywhere but in the assignments at its start.
    private var hasTokenInArguments: Bool {
        let arguments = command.split(whereSeparator: \.isWhitespace).drop { word in
            word.contains("=") && word.first != "-" && TOMLNode.isBareKey(String(word.prefix { $0 != "=" }))
        }
        return token.utf8.count >= 8 && command.contains(token)
            || arguments.contains { $0.contains("$TUNNEL_TOKEN") || $0.contains("${TUNNEL_TOKEN") }
    }
}

extension SectionField<Configuration.Tunnel> {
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
