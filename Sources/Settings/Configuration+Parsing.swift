internal import NodeCore
internal import Wire

extension Configuration {
    /// The result of reading and validating a configuration file.
    public struct LoadResult: Hashable, Sendable {
        /// The configuration; nil if the file has any error.
        public let configuration: Configuration?
        /// The valid settings, with defaults for the rest; nil if nothing could be parsed. Lets a node with an invalid
        /// file report its problems at the configured ports and paths.
        public let partial: Configuration?
        /// All errors and warnings, in line order.
        public let problems: [ConfigurationProblem]
        /// The file's text; nil if the file could not be read.
        public let text: String?

        /// Whether the file has an error and is therefore not applied.
        public var isRejected: Bool { configuration == nil }

        /// The control socket's path from the file, even an invalid one, or else the default. The daemon keeps its last
        /// valid configuration, so it may be reachable although the file is invalid now.
        public var controlSocket: String {
            (configuration ?? partial ?? Configuration(nodeName: "")).node.controlSocket
        }

        /// Whether nothing in the file could be parsed, so that `controlSocket` is only the default.
        public var isControlSocketUnknown: Bool { configuration == nil && partial == nil }
    }

    /// Parses and validates the text of a `bramble.toml`. `file` is the file name shown in messages; `hostName` is the
    /// default node name.
    public static func parse(_ text: String, file: String, hostName: String) -> LoadResult {
        let document: TOMLDocument
        do {
            document = try TOMLDocument(text)
        } catch {
            let problem = ConfigurationProblem(
                file: file, line: error.line, message: error.reason,
                advice: error.advice
                    ?? "Write text in quotes, lists in brackets, and each setting on its own line.")
            return LoadResult(configuration: nil, partial: parseNodeSection(in: text), problems: [problem], text: text)
        }
        var reader = SettingReader(document, file: file)
        var configuration = Configuration(nodeName: NodeName.from(hostName: hostName))
        configuration.readSections(&reader)
        reader.reportUnknown()
        configuration.validateCombinations(&reader)
        let problems = reader.problems.enumerated().sorted {
            ($0.element.line ?? 0, $0.offset) < ($1.element.line ?? 0, $1.offset)
        }.map(\.element)
        let isValid = problems.allSatisfy { $0.severity == .warning }
        return LoadResult(
            configuration: isValid ? configuration : nil, partial: configuration, problems: problems,
            text: text)
    }

    /// Parses only the `[node]` section of a file with a syntax error elsewhere, to locate the data directory and the
    /// last valid configuration in it. Returns nil if the section is missing or invalid.
    private static func parseNodeSection(in text: String) -> Configuration? {
        let lines = text.split(omittingEmptySubsequences: false) { $0.isNewline }
        let isHeader = { (line: Substring) in line.first { !$0.isWhitespace } == "[" }
        guard let start = lines.firstIndex(where: { isHeader($0) && $0.contains("[node]") }) else { return nil }
        let section = [lines[start]] + lines[(start + 1)...].prefix { !isHeader($0) }
        guard let document = try? TOMLDocument(section.joined(separator: "\n")) else { return nil }
        var reader = SettingReader(document, file: "")
        var configuration = Configuration(nodeName: "")
        configuration.readNode(&reader)
        return reader.problems.isEmpty ? configuration : nil
    }

    private mutating func readNode(_ reader: inout SettingReader) {
        reader.read("node", "name", into: &node.name, SettingParser.nodeName)
        reader.read("node", "data", into: &node.dataDirectory, SettingParser.absolutePath)
        reader.read("node", "control", into: &node.controlSocket, SettingParser.socketPath)
    }

    private mutating func readSections(_ reader: inout SettingReader) {
        readCluster(&reader)
        readNode(&reader)
        readFloating(&reader)
        readHooks(&reader)
        reader.read("site", "directory", into: &site.directory, SettingParser.absolutePath)
        reader.read("site", "fallback", into: &site.fallback, SettingParser.sitePath)
        reader.read("site", "listings", into: &site.hasListings, SettingParser.boolean)
        readHosts(&reader)
        git.read(&reader)
        reader.read("http", "port", into: &http.port, Self.parsePort)
        reader.readList("http", "addresses", into: &http.addresses, AddressParser.listenAddress)
        reader.read("http", "drain_timeout", into: &http.drainTimeout) { node throws(SettingProblem) in
            try SettingParser.duration(node, in: .zero ... .seconds(600))
        }
        reader.readList("http", "trusted_proxies", into: &http.trustedProxies, AddressParser.proxy)
        reader.readList("http", "sign_in_proxies", into: &http.signInProxies, AddressParser.proxy)
        reader.read("http", "access_log", into: &http.accessLog) { node throws(SettingProblem) in
            guard case .string(let destination) = node,
                ["off", "journal"].contains(destination) || destination.hasPrefix("/")
            else {
                throw SettingProblem("must be \"off\", \"journal\", or the full path of a file")
            }
            return ["off", "journal"].contains(destination) ? destination : try SettingParser.absolutePath(node)
        }
        reader.read("http", "log_format", into: &http.logFormat) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, HTTP.LogFormat.self)
        }
        reader.read("http", "log_short_addresses", into: &http.truncatesLoggedAddresses, SettingParser.boolean)
        reader.read("http", "show_status_to", into: &http.statusAudience, AudienceFormat.parse)
        reader.readList("http", "status_names", into: &http.statusNames, SettingParser.hostName)
        http.limits.read(&reader)
        https.read(&reader)
        readProtectedAreas(&reader)
        readApps(&reader)
        readServices(&reader)
        reader.read("lights", "output", into: &lights.output) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, Lights.Output.self)
        }
        reader.read("lights", "quiet", into: &lights.quietHours, QuietHoursFormat.parse)
        readQuietShowsFaults(&reader)
        reader.read("log", "level", into: &log.level) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, Log.Level.self)
        }
    }

    private mutating func readQuietShowsFaults(_ reader: inout SettingReader) {
        var showsFaults = false
        reader.read("lights", "quiet_shows_trouble", into: &showsFaults, SettingParser.boolean)
        lights.quietHours?.showsFaults = showsFaults
        guard showsFaults, lights.quietHours == nil, !reader.hasErrors(in: "lights.quiet") else { return }
        let problem = SettingProblem(
            "does nothing without quiet", advice: "Set the hours, such as quiet = \"22:00-07:00\".")
        reader.report("lights.quiet_shows_trouble", nil, problem, severity: .warning)
    }

    private mutating func readCluster(_ reader: inout SettingReader) {
        var key: ClusterKey?
        reader.read("cluster", "key", into: &key, isSecret: true) { node throws(SettingProblem) in
            try SettingParser.clusterKey(node)
        }
        var keys: [ClusterKey] = []
        reader.readList("cluster", "keys", into: &keys, isSecret: true, SettingParser.clusterKey)
        cluster.sealingKeys = try? SealingKeys(newestFirst: key.map { [$0] } ?? keys)
        reader.read("cluster", "pairing", into: &cluster.allowsPairing, SettingParser.boolean)
        reader.read("cluster", "port", into: &cluster.port, Self.parsePort)
        let port = cluster.port
        reader.readList("cluster", "peers", into: &cluster.peers) { node throws(SettingProblem) in
            try AddressParser.peer(node, defaultPort: port)
        }
        reader.readList("cluster", "interfaces", into: &cluster.interfaces, SettingParser.interfaceName)
        reader.read("cluster", "unicast_only", into: &cluster.unicastOnly, SettingParser.boolean)
    }

    private mutating func readFloating(_ reader: inout SettingReader) {
        reader.read("floating", "mode", into: &floating.mode) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, Floating.Mode.self)
        }
        readFloatingAddresses(&reader)
        reader.read("floating", "interface", into: &floating.interface) { node throws(SettingProblem) in
            try SettingParser.interfaceName(node)
        }
        reader.read("floating", "priority", into: &floating.priority) { node throws(SettingProblem) in
            try SettingParser.integer(node, in: 1...254)
        }
        reader.read("floating", "interval", into: &floating.interval, SettingParser.advertisementInterval)
        reader.read("floating", "preempt", into: &floating.preempt, SettingParser.boolean)
        reader.read("floating", "preempt_delay", into: &floating.preemptDelay) { node throws(SettingProblem) in
            try SettingParser.duration(node, in: .zero ... .seconds(1000))
        }
        reader.read("floating", "router_id", into: &floating.routerID) { node throws(SettingProblem) in
            try SettingParser.integer(node, in: 1...255)
        }
        reader.read("floating", "checksum", into: &floating.checksum) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, Floating.Checksum.self)
        }
        reader.read("floating", "spread", into: &floating.spreadsAddresses, SettingParser.boolean)
        reader.read("floating", "share", into: &floating.sharesLoad, SettingParser.boolean)
        reader.read("floating", "share_by", into: &floating.shareBy) { node throws(SettingProblem) in
            try SettingParser.enumCase(node, Floating.ShareBy.self)
        }
        reader.read("floating", "weight", into: &floating.weight) { node throws(SettingProblem) in
            try SettingParser.integer(node, in: 1...100)
        }
        reader.read("floating", "virtual_mac", into: &floating.usesVirtualMAC, SettingParser.boolean)
        reader.readList("floating", "track_interfaces", into: &floating.trackInterfaces, SettingParser.interfaceName)
        reader.read("floating", "track_weight", into: &floating.trackWeight) { node throws(SettingProblem) in
            try SettingParser.integer(node, in: 0...253)
        }
        reader.read("floating", "mdns", into: &floating.mdnsName, SettingParser.mdnsLabel)
    }

    /// Reads `address` (one) or `addresses` (a list). Without either, an address is leased by DHCP.
    private mutating func readFloatingAddresses(_ reader: inout SettingReader) {
        let mode = floating.mode
        var choices: [AddressParser.FloatingAddressSource] = [.dhcp]
        reader.read("floating", "address", into: &choices) { node throws(SettingProblem) in
            [try AddressParser.floating(node, mode)]
        }
        reader.readList("floating", "addresses", into: &choices) { node throws(SettingProblem) in
            try AddressParser.floating(node, mode)
        }
        floating.usesDHCP = choices.contains(.dhcp)
        floating.addresses = choices.compactMap { if case .fixed(let ip) = $0 { ip } else { nil } }
    }

    private mutating func readHooks(_ reader: inout SettingReader) {
        reader.read("hooks", "on_leader", into: &hooks.onLeader, SettingParser.command)
        reader.read("hooks", "on_backup", into: &hooks.onBackup, SettingParser.command)
        reader.read("hooks", "on_fault", into: &hooks.onFault, SettingParser.command)
        reader.read("hooks", "deadline", into: &hooks.timeout) { node throws(SettingProblem) in
            try SettingParser.duration(node, in: .milliseconds(100) ... .seconds(600))
        }
    }

    static func parsePort(_ node: TOMLNode) throws(SettingProblem) -> UInt16 {
        try SettingParser.integer(node, in: 1...65535)
    }
}
