internal import Balancing
internal import FeatureKit
internal import HTTPCore
internal import Settings

/// A `[[tunnel]]` section: a connector that runs on every node that can serve, and brings visitors from outside.
struct TunnelSettings: NamedEntry {
    /// The connector's program.
    enum Kind: String, CaseIterable, Sendable {
        /// Whatever `command` starts.
        case command
        /// Cloudflare's `cloudflared`.
        case cloudflare
    }

    /// A header that describes the visitor.
    enum Header: String, CaseIterable, Sendable, CustomStringConvertible {
        /// The visitor's address.
        case cfConnectingIP = "CF-Connecting-IP"
        /// The visitor's address.
        case realIP = "X-Real-IP"
        /// A list whose last entry is the visitor's address.
        case forwardedFor = "X-Forwarded-For"
        /// Whether the visitor has used HTTPS.
        case forwardedProto = "X-Forwarded-Proto"

        /// The header's name.
        var description: String { rawValue }
    }

    static let unsharedName = Ingress.Connector.unsharedName
    /// The port of the first tunnel.
    static let defaultPort: UInt16 = 7390
    /// The maximum size of a token in bytes.
    static let maxTokenSize = 2 << 10
    /// The maximum size of all files together. With the other limits, a launch fits into one line of a `UnixChannel`.
    static let maxFilesSize = 10 << 10
    private static let maxCommandSize = 1 << 10
    private static let maxFiles = 8

    /// The tunnel's name.
    var name = ""
    /// The connector's program.
    var kind = Kind.command
    /// The secret with which the connector signs in; empty if it needs none.
    var token = ""
    /// The shell command that starts the connector; empty for a built-in kind.
    var command = ""
    /// The text of each file in the connector's working directory. It is secret.
    var files: [String: String] = [:]
    /// The loopback port at which the node accepts the connector's requests.
    var port = Self.defaultPort
    /// The `trusted_headers` of the kind `command`.
    var configuredHeaders: [Header] = []

    /// Whether linked homes run it too.
    var isShared: Bool { name != Self.unsharedName }

    /// The headers that the far end always overwrites, so that no visitor can forge them.
    var trust: ConnectorTrust {
        (kind == .cloudflare ? [.cfConnectingIP, .forwardedProto] : configuredHeaders).reduce(into: ConnectorTrust()) {
            switch $1 {
            case .cfConnectingIP: $0.addressHeader = .cfConnectingIP
            case .realIP: $0.addressHeader = .realIP
            case .forwardedFor: $0.addressHeader = .forwardedFor
            case .forwardedProto: $0.includesScheme = true
            }
        }
    }

    /// A one-line summary, without the secrets and the command.
    var description: String { "\(name): \(kind.rawValue) at port \(port)" }

    /// The loopback port at which the connector answers `/ready`; nil if its kind doesn't.
    var readinessPort: UInt16? { kind == .cloudflare ? port &+ 1 : nil }

    /// Whether the connector is a program that the cluster distributes.
    var needsProgram: Bool {
        kind == .cloudflare || command.contains("$PROGRAM") || command.contains("${PROGRAM}")
    }

    var ports: [UInt16] { [port] + (readinessPort.map { [$0] } ?? []) }
}

/// Parsing and validation. No message includes a token, or the name or text of a file.
extension TunnelSettings {
    /// Whether `name` can be a tunnel's name.
    static func isValidName(_ name: String) -> Bool {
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
    var problems: [(String, SettingProblem)] {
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
