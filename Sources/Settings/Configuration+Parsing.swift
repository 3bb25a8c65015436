internal import NodeCore
internal import Wire

extension Configuration {
    /// What came of reading a file.
    public struct Reading: Hashable, Sendable {
        /// The configuration; nil if something in the file is an error.
        public let configuration: Configuration?
        /// What could be read, with the defaults for the rest: for saying what is wrong where people look for it. Nil if
        /// nothing could.
        public let readable: Configuration?
        /// Everything that is wrong, in the order of the lines.
        public let problems: [ConfigurationProblem]
        /// The text; nil if it could not be read.
        public let text: String?

        /// Whether something in it is an error, so that it is not in force.
        public var isRefused: Bool { configuration == nil }

        /// Where the daemon is asked: where the file says, good or not, else at the usual place. A daemon keeps its last good
        /// configuration, so it can be asked although the file is no good now.
        public var control: String { (configuration ?? readable ?? Configuration(nodeName: "")).node.control }

        /// Whether the file does not say where the daemon is asked, because nothing in it can be read.
        public var hidesControl: Bool { configuration == nil && readable == nil }
    }

    /// Reads the text of a `bramble.toml`. `file` is how messages name it; `hostName` becomes the node's name if the
    /// file gives none.
    public static func read(_ text: String, file: String, hostName: String) -> Reading {
        let document: TOMLDocument
        do {
            document = try TOMLDocument(text)
        } catch {
            let problem = ConfigurationProblem(
                file: file, line: error.line, complaint: error.reason,
                advice: error.advice
                    ?? "Write text in quotes, lists in brackets, and each setting on its own line.")
            return Reading(configuration: nil, readable: readNode(in: text), problems: [problem], text: text)
        }
        var reader = SettingReader(document, file: file)
        var configuration = Configuration(nodeName: NodeName.from(hostName: hostName))
        configuration.readTables(&reader)
        reader.reportUnknown()
        configuration.reportContradictions(&reader)
        let problems = reader.problems.enumerated().sorted {
            ($0.element.line ?? 0, $0.offset) < ($1.element.line ?? 0, $1.offset)
        }.map(\.element)
        let isUsable = problems.allSatisfy { $0.severity == .warning }
        return Reading(
            configuration: isUsable ? configuration : nil, readable: configuration, problems: problems,
            text: text)
    }

    /// What `[node]` says in a text that isn't TOML because of another line: where the node's data is, and with it the settings
    /// from before. Nil if there is no such section, or the mistake is in it.
    private static func readNode(in text: String) -> Configuration? {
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
        reader.read("node", "name", into: &node.name, SettingKinds.nodeName)
        reader.read("node", "data", into: &node.data, SettingKinds.path)
        reader.read("node", "control", into: &node.control, SettingKinds.socketPath)
    }

    private mutating func readTables(_ reader: inout SettingReader) {
        readCluster(&reader)
        readNode(&reader)
        readFloating(&reader)
        readHooks(&reader)
        reader.read("site", "directory", into: &site.directory, SettingKinds.path)
        reader.read("site", "fallback", into: &site.fallback, SettingKinds.sitePath)
        reader.read("site", "listings", into: &site.hasListings, SettingKinds.flag)
        readHosts(&reader)
        git.read(&reader)
        reader.read("http", "port", into: &http.port, Self.port)
        reader.readList("http", "addresses", into: &http.addresses, AddressKinds.listening)
        reader.read("http", "drain_timeout", into: &http.drainTimeout) { node throws(Complaint) in
            try SettingKinds.duration(node, in: .zero ... .seconds(600))
        }
        reader.readList("http", "trusted_proxies", into: &http.trustedProxies, AddressKinds.proxy)
        reader.readList("http", "sign_in_proxies", into: &http.signInProxies, AddressKinds.proxy)
        reader.read("http", "access_log", into: &http.accessLog) { node throws(Complaint) in
            guard case .string(let place) = node, ["off", "journal"].contains(place) || place.hasPrefix("/") else {
                throw Complaint("must be \"off\", \"journal\", or the full path of a file")
            }
            return ["off", "journal"].contains(place) ? place : try SettingKinds.path(node)
        }
        reader.read("http", "log_format", into: &http.logFormat) { node throws(Complaint) in
            try SettingKinds.choice(node, HTTP.LogFormat.self)
        }
        reader.read("http", "log_short_addresses", into: &http.shortensAddresses, SettingKinds.flag)
        reader.read("http", "show_status_to", into: &http.statusAudience, AudienceText.read)
        reader.readList("http", "status_names", into: &http.statusNames, SettingKinds.hostName)
        http.limits.read(&reader)
        https.read(&reader)
        readProtect(&reader)
        readApps(&reader)
        readServices(&reader)
        reader.read("lights", "output", into: &lights.output) { node throws(Complaint) in
            try SettingKinds.choice(node, Lights.Output.self)
        }
        reader.read("lights", "quiet", into: &lights.quiet, QuietText.read)
        readTroubleByNight(&reader)
        reader.read("log", "level", into: &log.level) { node throws(Complaint) in
            try SettingKinds.choice(node, Log.Level.self)
        }
    }

    private mutating func readTroubleByNight(_ reader: inout SettingReader) {
        var showsTrouble = false
        reader.read("lights", "quiet_shows_trouble", into: &showsTrouble, SettingKinds.flag)
        lights.quiet?.showsTrouble = showsTrouble
        guard showsTrouble, lights.quiet == nil, !reader.hasErrors(in: "lights.quiet") else { return }
        let complaint = Complaint(
            "does nothing without quiet", advice: "Set the hours, such as quiet = \"22:00-07:00\".")
        reader.report("lights.quiet_shows_trouble", nil, complaint, severity: .warning)
    }

    private mutating func readCluster(_ reader: inout SettingReader) {
        var key: ClusterKey?
        reader.read("cluster", "key", into: &key, isSecret: true) { node throws(Complaint) in
            try SettingKinds.key(node)
        }
        var keys: [ClusterKey] = []
        reader.readList("cluster", "keys", into: &keys, isSecret: true, SettingKinds.key)
        cluster.sealingKeys = try? SealingKeys(newestFirst: key.map { [$0] } ?? keys)
        reader.read("cluster", "pairing", into: &cluster.pairing, SettingKinds.flag)
        reader.read("cluster", "port", into: &cluster.port, Self.port)
        let port = cluster.port
        reader.readList("cluster", "peers", into: &cluster.peers) { node throws(Complaint) in
            try AddressKinds.peer(node, defaultPort: port)
        }
        reader.readList("cluster", "interfaces", into: &cluster.interfaces, SettingKinds.interface)
        reader.read("cluster", "unicast_only", into: &cluster.unicastOnly, SettingKinds.flag)
    }

    private mutating func readFloating(_ reader: inout SettingReader) {
        reader.read("floating", "mode", into: &floating.mode) { node throws(Complaint) in
            try SettingKinds.choice(node, Floating.Mode.self)
        }
        readFloatingAddresses(&reader)
        reader.read("floating", "interface", into: &floating.interface) { node throws(Complaint) in
            try SettingKinds.interface(node)
        }
        reader.read("floating", "priority", into: &floating.priority) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 1...254)
        }
        reader.read("floating", "interval", into: &floating.interval, SettingKinds.interval)
        reader.read("floating", "preempt", into: &floating.preempt, SettingKinds.flag)
        reader.read("floating", "preempt_delay", into: &floating.preemptDelay) { node throws(Complaint) in
            try SettingKinds.duration(node, in: .zero ... .seconds(1000))
        }
        reader.read("floating", "router_id", into: &floating.routerID) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 1...255)
        }
        reader.read("floating", "checksum", into: &floating.checksum) { node throws(Complaint) in
            try SettingKinds.choice(node, Floating.Checksum.self)
        }
        reader.read("floating", "spread", into: &floating.spread, SettingKinds.flag)
        reader.read("floating", "share", into: &floating.share, SettingKinds.flag)
        reader.read("floating", "share_by", into: &floating.shareBy) { node throws(Complaint) in
            try SettingKinds.choice(node, Floating.ShareBy.self)
        }
        reader.read("floating", "weight", into: &floating.weight) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 1...100)
        }
        reader.read("floating", "virtual_mac", into: &floating.virtualMAC, SettingKinds.flag)
        reader.readList("floating", "track_interfaces", into: &floating.trackInterfaces, SettingKinds.interface)
        reader.read("floating", "track_weight", into: &floating.trackWeight) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 0...253)
        }
        reader.read("floating", "mdns", into: &floating.mdns, SettingKinds.multicastName)
    }

    /// `address` for one, `addresses` for any number; without either the LAN's DHCP server is asked for one.
    private mutating func readFloatingAddresses(_ reader: inout SettingReader) {
        let mode = floating.mode
        var choices: [AddressKinds.FloatingChoice] = [.automatic]
        reader.read("floating", "address", into: &choices) { node throws(Complaint) in
            [try AddressKinds.floating(node, mode)]
        }
        reader.readList("floating", "addresses", into: &choices) { node throws(Complaint) in
            try AddressKinds.floating(node, mode)
        }
        floating.isAutomatic = choices.contains(.automatic)
        floating.addresses = choices.compactMap { if case .fixed(let ip) = $0 { ip } else { nil } }
    }

    private mutating func readHooks(_ reader: inout SettingReader) {
        reader.read("hooks", "on_leader", into: &hooks.onLeader, SettingKinds.command)
        reader.read("hooks", "on_backup", into: &hooks.onBackup, SettingKinds.command)
        reader.read("hooks", "on_fault", into: &hooks.onFault, SettingKinds.command)
        reader.read("hooks", "deadline", into: &hooks.deadline) { node throws(Complaint) in
            try SettingKinds.duration(node, in: .milliseconds(100) ... .seconds(600))
        }
    }

    static func port(_ node: TOMLNode) throws(Complaint) -> UInt16 {
        try SettingKinds.integer(node, in: 1...65535)
    }
}
