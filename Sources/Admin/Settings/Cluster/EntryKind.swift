internal import ClusterState
internal import Wire

/// A repeated section whose entries are one cluster setting each, with an inline table as the value.
struct EntryKind: Hashable {
    /// The section's name.
    let rawValue: String

    static let sites = Self("sites")
    static let app = Self("app")
    static let service = Self("service")
    /// The features' sections.
    static let features = SettingDefinition.all.filter { $0.entries != nil }.map { Self($0.path) }
    static let allCases = [sites, app, service] + features

    private init(_ rawValue: String) { self.rawValue = rawValue }

    init?(rawValue: String) {
        self.init(rawValue)
        guard Self.allCases.contains(self) else { return nil }
    }

    /// The rules of a feature's section; nil for the others.
    var rules: SettingDefinition.EntryRules? { SettingDefinition.all.first { $0.path == rawValue }?.entries }

    /// Returns a document in which the features' sections have what they may leave out.
    static func completing(_ root: [String: TOMLNode]) -> [String: TOMLNode] {
        features.reduce(into: root) { root, kind in
            guard let elements = root[kind.rawValue]?.elements, let rules = kind.rules else { return }
            root[kind.rawValue] = .array(elements.map { $0.fields.map { .table(rules.completing($0)) } ?? $0 })
        }
    }

    /// What messages call one entry.
    var noun: String { self == .sites ? "site" : rawValue }

    /// The field that is stored in the key instead of the value; nil if the section's header has the name.
    var identityField: String? {
        switch self {
        case .sites: nil
        case .service: "port"
        default: "name"
        }
    }

    /// The fields of the value.
    var fields: [SettingField] {
        guard case .sections(_, let fields)? = SettingDefinition.all.first(where: { $0.path == rawValue })?.type
        else { return [] }
        return fields.filter { $0.key != identityField }
    }

    /// Returns the canonical key of an entry; nil if `name` isn't a host or a port. The reader checks other names.
    func key(named name: String) -> SettingKey? {
        let name = name.trimmed
        let canonical: String? =
            switch self {
            // The reader requires a dot, so a host with one label keeps its trailing dot.
            case .sites: name.contains(".") ? HostName(name).map { "\($0)".contains(".") ? "\($0)" : "\($0)." } : nil
            case .service: UInt16(name).map { String($0) }
            default: name
            }
        return canonical.map { SettingKey([rawValue, $0]) }
    }

    /// Returns the value of `identityField` for the entry with this key.
    func identity(of key: SettingKey) -> TOMLNode {
        self == .service ? .integer(Int64(key.parts[1]) ?? 0) : .string(key.parts[1])
    }

    /// Splits a stored value into the fields that this version knows and the others.
    func split(_ table: [String: TOMLNode]) -> (known: [String: TOMLNode], unknown: [String: TOMLNode]) {
        let keys = Set(fields.map(\.key))
        return (table.filter { keys.contains($0.key) }, table.filter { !keys.contains($0.key) })
    }

    /// Returns the fields in canonical form, without those at their default. Invalid and unknown ones stay as they are.
    func canonical(_ table: [String: TOMLNode], of key: SettingKey) -> [String: TOMLNode] {
        switch self {
        case .sites:
            guard let host = HostName(key.parts[1]) else { return table }
            return Self.canonical(table, SectionField.virtualHost, defaults: Configuration.VirtualHost(host))
        case .service:
            var defaults = Configuration.Service()
            defaults.targetPort = UInt16(key.parts[1]) ?? 0
            return Self.canonical(table, SectionField.service, defaults: defaults)
        case .app:
            var result = Self.canonical(table, SectionField.app(), defaults: Configuration.App())
            // An app must have one of these fields. An empty list is how a file says that visitors can't open the app.
            let routing = ["path", "names", "routes"]
            if routing.contains(where: { table[$0] != nil }), routing.allSatisfy({ result[$0] == nil }) {
                result["names"] = .array([])
            }
            return result
        default: return rules?.canonical(table) ?? table
        }
    }

    static func canonical<Element>(
        _ table: [String: TOMLNode], _ bindings: [SectionField<Element>], defaults: Element
    ) -> [String: TOMLNode] {
        var result = table
        let document = TOMLDocument(root: ["entry": .table(table)])
        for binding in bindings where table[binding.field.key] != nil {
            var (element, reader) = (defaults, SettingReader(document, file: ""))
            binding.read(&element, &reader, "entry")
            guard reader.problems.isEmpty else { continue }
            let text = binding.format(element)
            result[binding.field.key] = text == binding.format(defaults) ? nil : text.flatMap(LineParser.value)
        }
        return result
    }
}
