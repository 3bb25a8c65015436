internal import ClusterState

/// Selects the values that are valid together with each other and with a node's own lines, preferring older ones.
struct ValueSelection {
    /// A plain setting or an entry, without unknown fields.
    typealias Candidate = (key: SettingKey, node: TOMLNode)

    private let nodeScoped: [String: TOMLNode]
    private let nodeName: String
    private(set) var accepted: [Candidate] = []
    private(set) var rejected: [Candidate] = []

    /// Selects from `candidates`, which come oldest first.
    init(_ candidates: [Candidate], file: Configuration.LoadResult) {
        nodeScoped = file.settings.nodeScoped
        nodeName = file.partial?.node.name ?? NodeName.from(hostName: "")
        // Only a plain setting can make another value valid.
        let partners = candidates.filter { $0.key.definition != nil }
        rejected = candidates
        while !rejected.isEmpty {
            let count = accepted.count
            accept(rejected[...], partners: partners)
            let keys = Set(accepted.map(\.key))
            rejected.removeAll { keys.contains($0.key) }
            if accepted.count == count { break }
        }
    }

    /// Reads the node's lines, the accepted values and `extra`. Problems name an entry by its key.
    func read(adding extra: [Candidate] = []) -> (configuration: Configuration, problems: [ConfigurationProblem]) {
        var root = nodeScoped
        var keysByLocation: [String: SettingKey] = [:]
        for (key, node) in accepted + extra {
            let section = key.parts[0]
            if let kind = EntryKind(rawValue: section), let field = kind.identityField, var table = node.fields {
                table[field] = kind.identity(of: key)
                let elements = root[section]?.elements ?? []
                keysByLocation["\(section)[\(elements.count)]"] = key
                root[section] = .array(elements + [.table(table)])
            } else {
                root[section] = .table((root[section]?.fields ?? [:]).merging([key.parts[1]: node]) { $1 })
            }
        }
        let reading = Configuration.read(TOMLDocument(root: root), file: "", nodeName: nodeName)
        let problems = reading.problems.map { problem -> ConfigurationProblem in
            let location = String(problem.path?.prefix { $0 != "." } ?? "")
            guard let key = keysByLocation[location], let path = problem.path else { return problem }
            return problem.moved(toFile: "", line: nil, path: key.description + path.dropFirst(location.count))
        }
        return (reading.configuration, problems)
    }

    /// Accepts the whole batch if it is valid, and else bisects it, so that a few conflicts cost few validations. A
    /// single value that is invalid gets another try with each partner.
    private mutating func accept(_ batch: ArraySlice<Candidate>, partners: [Candidate]) {
        let keys = Set(accepted.map(\.key))
        let new = batch.filter { !keys.contains($0.key) }
        guard let first = new.first, !acceptIfValid(new) else { return }
        if new.count > 1 {
            accept(new[..<(new.count / 2)], partners: partners)
            accept(new[(new.count / 2)...], partners: partners)
            return
        }
        for partner in partners where partner.key != first.key && !keys.contains(partner.key) {
            if acceptIfValid([first, partner]) { return }
        }
    }

    private mutating func acceptIfValid(_ candidates: [Candidate]) -> Bool {
        guard read(adding: candidates).problems.errors.isEmpty else { return false }
        accepted += candidates
        return true
    }
}
