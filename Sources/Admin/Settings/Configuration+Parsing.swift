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
        /// The lines of a valid file; empty for an invalid one.
        var settings = FileSettings()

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
            document = try TOMLDocument(text).normalized
        } catch {
            let problems = [error.problem(in: file)]
            return LoadResult(configuration: nil, partial: parseNodeSection(in: text), problems: problems, text: text)
        }
        let reading = read(document, file: file, nodeName: NodeName.from(hostName: hostName))
        let settings = reading.problems.errors.isEmpty ? FileSettings(name: file, root: document.root) : FileSettings()
        let problems = (reading.problems + settings.sizeProblems(document.locator)).inLineOrder
        let isValid = problems.errors.isEmpty
        return LoadResult(
            configuration: isValid ? reading.configuration : nil, partial: reading.configuration, problems: problems,
            text: text, settings: isValid ? settings : FileSettings())
    }

    /// Reads and validates all settings of a document. Invalid ones keep their defaults.
    static func read(
        _ document: TOMLDocument, file: String, nodeName: String
    ) -> (configuration: Configuration, problems: [ConfigurationProblem]) {
        var reader = SettingReader(document, file: file)
        var configuration = Configuration(nodeName: nodeName)
        for setting in SettingDefinition.all { setting.read(&configuration, &reader) }
        configuration.git.validateBuild(&reader)
        configuration.https.validateCertificateFiles(&reader)
        for section in StatedSetting.shadowedLocations(in: document.root) {
            let problem = SettingProblem(
                "is the same as another private path apart from its spaces, so the users of this section can't sign in",
                advice: "Put all users into one [[protect]].")
            reader.report("\(section).path", nil, problem, severity: .warning)
        }
        reader.reportUnknown()
        configuration.validateCombinations(&reader)
        return (configuration, reader.problems.inLineOrder)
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
        for setting in SettingDefinition.node { setting.read(&configuration, &reader) }
        return reader.problems.isEmpty ? configuration : nil
    }
}

/// Readers for the rows of the settings table that don't map one key to one property.
extension Configuration {
    /// Reads whether the lights show faults during quiet hours, and warns if no such hours are set.
    mutating func readQuietShowsFaults(_ reader: inout SettingReader) {
        let showsFaults = reader.read("lights", "quiet_shows_trouble", SettingParser.boolean) ?? false
        lights.quietHours?.showsFaults = showsFaults
        guard showsFaults, lights.quietHours == nil, !reader.hasErrors(in: "lights.quiet") else { return }
        let problem = SettingProblem(
            "does nothing without quiet", advice: "Set the hours, such as quiet = \"22:00-07:00\".")
        reader.report("lights.quiet_shows_trouble", nil, problem, severity: .warning)
    }

    /// Reads `key` (one) or `keys` (a list).
    mutating func readClusterKeys(_ reader: inout SettingReader) {
        let key = reader.read("cluster", "key", isSecret: true, SettingParser.clusterKey)
        let keys = reader.readList("cluster", "keys", isSecret: true, SettingParser.clusterKey) ?? []
        cluster.sealingKeys = try? SealingKeys(newestFirst: key.map { [$0] } ?? keys)
    }

    /// Reads `peers`, whose default port is `cluster.port`.
    mutating func readPeers(_ reader: inout SettingReader) {
        let peers = reader.readList("cluster", "peers") { node throws(SettingProblem) in
            try AddressParser.peer(node, defaultPort: cluster.port)
        }
        cluster.peers = peers ?? []
    }

    /// Reads `address` (one) or `addresses` (a list). Without either, an address is leased by DHCP.
    mutating func readFloatingAddresses(_ reader: inout SettingReader) {
        let parse = { [floating] (node: TOMLNode) throws(SettingProblem) in
            try AddressParser.floating(node, floating.mode)
        }
        let address = reader.read("floating", "address", parse)
        let choices = reader.readList("floating", "addresses", parse) ?? [address ?? .dhcp]
        floating.usesDHCP = choices.contains(.dhcp)
        floating.addresses = choices.compactMap { if case .fixed(let ip) = $0 { ip } else { nil } }
    }
}
