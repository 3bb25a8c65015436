extension Configuration {
    /// The settings of an app or a service that runs in a container image.
    public struct Container: Hashable, Sendable {
        /// The image as the owner wrote it: a reference or ``file``. Empty for a program without an image.
        public var image = ""
        /// What replaces the image's `CMD`; empty for nothing.
        public var command = ""
        /// The shell command that runs once in a published folder; empty for none.
        public var buildCommand = ""
        /// The folders that are kept, besides the image's own volumes.
        public var volumes: [String] = []
        /// The port inside the container; nil for the image's.
        public var port: UInt16?
        /// Whether the port is open to the LAN, as that of a service is.
        public var isService = false

        /// The value of `image` for an image that is only published as an archive.
        public static let file = "file"
        /// The smallest `memory`, which the container's helpers count towards.
        static let minMemory = 48 << 20
        /// The ports from which Bramble picks those of containers. They are below Linux's ephemeral ports.
        static let outsidePorts: Range<UInt16> = 21000..<22000

        /// Creates the settings of a program without an image.
        public init() {}

        /// Whether there is an image.
        public var isEnabled: Bool { !image.isEmpty }
    }

    /// All that Bramble can run: the apps, and each service with an image as an app that visitors can't open.
    public var programs: [App] { apps + services.compactMap(\.program) }
}

extension Configuration.Container: CustomStringConvertible {
    /// The part of a one-line summary; empty without an image.
    public var description: String {
        [("image", image), ("command", command), ("build", buildCommand), ("volumes", volumes.joined(separator: " "))]
            .filter { !$1.isEmpty }.map { ", \($0) \($1)" }.joined()
    }

    package static func parseImage(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        guard text.isEmpty || ImageReference(text) != nil else {
            throw SettingProblem(
                "must be the name of an image, such as \"node:22\" or \"ghcr.io/you/shop:1.2\"",
                advice: "Write what follows `docker pull`, in lowercase letters and without https://. "
                    + "For an app from `docker save`, write \"file\".")
        }
        return text
    }

    static func parseCommand(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        guard text.utf8.count <= 4096, !text.utf8.contains(0) else {
            throw SettingProblem("must be a command of at most 4 KB")
        }
        return text
    }

    static func parseVolume(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node)
        let parts = text.split(separator: "/")
        guard text.hasPrefix("/"), let top = parts.first, !["dev", "proc", "sys"].contains(top), !parts.contains("."),
            !parts.contains(".."), text.utf8.count <= 255, text.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x3A })
        else {
            throw SettingProblem(
                "must be a folder in the container, such as \"/data\"",
                advice: "Bramble chooses the folder on the Pi, so leave out Docker's part before the colon.")
        }
        return "/" + parts.joined(separator: "/")
    }

    /// Reports the settings of a section that don't fit together.
    func validate(memory: Int?, in section: String, _ reader: inout SettingReader) {
        if isEnabled, let memory, memory < Self.minMemory {
            let problem = SettingProblem(
                "is too little for a container", advice: "Allow at least \(SizeFormat.format(Self.minMemory)).")
            reader.report("\(section).memory", nil, problem)
        }
        let others = [("command", command.isEmpty), ("build", buildCommand.isEmpty), ("volumes", volumes.isEmpty)]
        for (key, isEmpty) in others where !isEnabled && !isEmpty && !reader.hasErrors(in: "\(section).image") {
            let problem = SettingProblem("does nothing without image", advice: "Add it, such as image = \"node:22\".")
            reader.report("\(section).\(key)", nil, problem, severity: .warning)
        }
    }

    /// Gives each app with an image a port on the nodes. It follows from the name, so it rarely changes with other apps.
    static func assignPorts(to apps: inout [Configuration.App], avoiding reserved: [UInt16]) {
        var taken = Set(reserved + apps.filter { !$0.container.isEnabled }.map(\.port))
        for index in apps.indices.sorted(by: { apps[$0].name < apps[$1].name }) {
            guard apps[index].container.isEnabled else {
                apps[index].container.port = nil
                continue
            }
            let offset = apps[index].name.utf8.reduce(0) { ($0 * 31 + Int($1)) % outsidePorts.count }
            let candidates = Array(outsidePorts.dropFirst(offset)) + outsidePorts.prefix(offset)
            apps[index].port = candidates.first { taken.insert($0).inserted } ?? 0
        }
    }
}
