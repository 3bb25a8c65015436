public import ClusterState
internal import Wire

/// The configuration in force on a node: the node-scope and `own` lines of its file, plus the cluster's values.
///
/// Values from two sides of a split can be invalid together. Then the older ones stay in force, and the others are
/// skipped. A private path is never skipped: without a valid user, nobody can open it.
public struct ResolvedConfiguration: Sendable {
    /// The settings in force.
    public let configuration: Configuration
    /// The values that aren't in force, each with the reason in full sentences.
    public let skipped: [(key: SettingKey, reason: String)]
    /// The descriptions of ``problems``.
    public let warnings: [String]
    /// The warnings about the settings in force. They have no file and no line.
    public let problems: [ConfigurationProblem]
    /// The errors of each skipped value.
    let errors: [SettingKey: [ConfigurationProblem]]

    /// Resolves the cluster's `values`, which come oldest first. Keys and fields that this version doesn't know are
    /// ignored. An invalid `file` counts as empty.
    public init(file: Configuration.LoadResult, values: [(key: SettingKey, value: String)]) {
        var errors: [SettingKey: [ConfigurationProblem]] = [:]
        var candidates: [ValueSelection.Candidate] = []
        for (key, value) in file.ownValues.sortedByKey + values.filter({ !file.isOwn($0.key) }) {
            switch key.kind {
            case .protection, .foreign: continue
            case .plain, .entry: break
            }
            if let node = key.known(value) {
                candidates.append((key, node))
            } else {
                let problem = SettingProblem("has a value that can't be read", advice: "Set it again, or unset it.")
                errors[key] = [ConfigurationProblem(problem, at: key.description)]
            }
        }
        let selection = ValueSelection(candidates, file: file)
        for candidate in selection.rejected {
            errors[candidate.key] = selection.read(adding: [candidate]).problems.errors
        }
        var (configuration, problems) = selection.read()
        configuration.protect = ProtectedPaths(values).areas.map { Self.resolve($0, &errors, &problems) }
        configuration.closedPaths = ClosedPages(SettingValues(values.map { ($0.key, $0.value) }) { $1 }).pathsByRelease
        configuration.orderEntries(like: file.configuration ?? Configuration(nodeName: ""))

        (self.configuration, self.problems, self.errors) = (configuration, problems, errors)
        warnings = problems.map(\.description)
        skipped = errors.sorted { $0.key < $1.key }.map { (key: $0.key, reason: Self.reason($0.value)) }
    }

    /// Returns an area with its valid users.
    private static func resolve(
        _ area: ProtectedPaths.Area, _ errors: inout [SettingKey: [ConfigurationProblem]],
        _ warnings: inout [ConfigurationProblem]
    ) -> Configuration.ProtectedArea {
        var result = Configuration.ProtectedArea(path: area.path)
        let hashes = area.users
        for (name, key) in area.userKeys {
            do {
                let user = TOMLNode.table([name: hashes[name] ?? .string("")])
                result.users[name] = try Configuration.ProtectedArea.parseUsers(user)[name]
            } catch {
                errors[key] = [ConfigurationProblem(error, at: "\(area.key).users")]
            }
        }
        if result.users.isEmpty {
            warnings.append(
                ConfigurationProblem(
                    .warning, file: "", path: area.key.description,
                    message: "has no user, so nobody can see these pages",
                    advice: "Add one with `bramble password NAME --protect PATH`."))
        }
        return result
    }

    private static func reason(_ errors: [ConfigurationProblem]) -> String {
        errors.map { $0.description + ($0.advice == nil ? "." : "") }.joined(separator: " ")
    }
}

extension Configuration {
    /// Sorts the repeated sections as in `file`, and those that it lacks by name. No behaviour depends on their order.
    fileprivate mutating func orderEntries(like file: Configuration) {
        apps = Self.ordered(apps, like: file.apps) { $0.name }
        services = Self.ordered(services, like: file.services) { $0.port }
        for kind in EntryKind.features { kind.rules?.order(&self, file) }
        hosts = Self.ordered(hosts, like: file.hosts) { $0.host }
        protect = Self.ordered(protect, like: file.protect) { $0.path.lowercased() }
    }

    static func ordered<Entry, Name: Hashable & Comparable>(
        _ entries: [Entry], like model: [Entry], name: (Entry) -> Name
    ) -> [Entry] {
        let ranks = Dictionary(zip(model.map(name), model.indices)) { first, _ in first }
        return entries.sorted { (ranks[name($0)] ?? Int.max, name($0)) < (ranks[name($1)] ?? Int.max, name($1)) }
    }
}
