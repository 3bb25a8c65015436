/// One entry of a feature's repeated section. Each is a cluster setting of its own, which is identified by `name`.
package protocol NamedEntry: Hashable, Sendable, CustomStringConvertible {
    var name: String { get }

    /// Creates an entry in which no key is set.
    init()
}

extension SettingDefinition {
    /// Changes the fields of one entry.
    package typealias FieldConversion = @Sendable ([String: TOMLNode]) -> [String: TOMLNode]

    /// How the entries of a repeated section are stored and ordered.
    struct EntryRules: Sendable {
        /// Returns the fields in canonical form, without those at their default.
        let canonical: FieldConversion
        /// Adds what a section in a document may leave out, such as its name.
        let completing: FieldConversion
        /// Sorts the entries of the first configuration as in the second.
        let order: Copy
        /// Says what stops working when the entry with this name is removed.
        let removal: @Sendable (String) -> String
        /// The name of the entry that linked homes never get.
        let unsharedName: String?
    }

    /// Defines a feature's repeated section, `[[name]]`.
    /// - Parameters:
    ///   - read: Reads and validates all entries. The configuration has the settings of all earlier rows.
    ///   - completing: Adds what a section in a document may leave out, such as its name.
    ///   - storing: Rearranges an entry's fields before they get their canonical form.
    ///   - unsharedName: The name of an entry that linked homes never get.
    ///   - removal: Says in a sentence what stops working when the entry with this name is removed.
    package static func entries<Entry: NamedEntry>(
        _ name: String, _ property: any WritableKeyPath<Configuration, [Entry]> & Sendable,
        fields: [SectionField<Entry>], _ traits: Set<Trait>,
        read: @escaping @Sendable (Configuration, inout SettingReader) -> [Entry],
        completing: @escaping FieldConversion = { $0 }, storing: @escaping FieldConversion = { $0 },
        unsharedName: String? = nil, removal: @escaping @Sendable (String) -> String, help: String, comment: String
    ) -> Self {
        var setting = Self(
            name, .sections("[[\(name)]]", fields, defaults: Entry()), traits,
            read: { $0[keyPath: property] = read($0, &$1) }, format: { TOMLNode.list($0[keyPath: property]) },
            copy: { $0[keyPath: property] = $1[keyPath: property] }, help: help, comment: comment)
        setting.entries = EntryRules(
            canonical: { EntryKind.canonical(storing($0), fields, defaults: Entry()) }, completing: completing,
            order: {
                $0[keyPath: property] = Configuration.ordered($0[keyPath: property], like: $1[keyPath: property]) {
                    $0.name
                }
            },
            removal: removal, unsharedName: unsharedName)
        return setting
    }

    /// Whether the value differs, even if its listing hides that.
    func differs(_ old: Configuration, _ new: Configuration) -> Bool {
        var probe = old
        copy?(&probe, new)
        return probe != old
    }
}
