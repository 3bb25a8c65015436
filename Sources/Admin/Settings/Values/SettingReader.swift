/// A problem with a setting's value, before its file and line are attached.
package struct SettingProblem: Error {
    package let message: String
    package let advice: String?

    package init(_ message: String, advice: String? = nil) {
        self.message = message
        self.advice = advice
    }

    /// Returns the problem with advice about curly quotes if the value contains any, or else unchanged.
    package func withCurlyQuoteAdvice(for node: TOMLNode) -> SettingProblem {
        guard case .string(let text) = node, let quote = CurlyQuote(around: text) else { return self }
        return SettingProblem(self.message, advice: quote.advice)
    }
}

/// Reads typed settings from a TOML document and collects all problems instead of stopping at the first.
///
/// The reader records every key that is requested, so that it can report all other keys as unknown.
package struct SettingReader {
    private let file: String
    private let document: TOMLDocument
    private var knownSections: [Section] = []
    /// A section and the keys that were requested from it.
    private struct Section {
        let name: String
        var keys: [String]
        /// Whether the section is an array of tables, such as `[[protect]]`.
        var isRepeated = false
        /// Whether the section has subtables with quoted names, such as `[sites."blog.example.org"]`.
        var hasNamedSubtables = false

        var header: String { isRepeated ? "[[\(name)]]" : hasNamedSubtables ? "[\(name).\"…\"]" : "[\(name)]" }
    }

    package private(set) var problems: [ConfigurationProblem] = []

    init(_ document: TOMLDocument, file: String) {
        self.document = document.trimmed
        self.file = file
    }

    /// Reads one value; nil if the key is missing or invalid.
    package mutating func read<Value>(
        _ table: String, _ key: String, isSecret: Bool = false, _ convert: (TOMLNode) throws(SettingProblem) -> Value
    ) -> Value? {
        guard let node = lookUp(table, key) else { return nil }
        do {
            return try convert(node)
        } catch {
            report("\(table).\(key)", isSecret ? nil : node, error.withCurlyQuoteAdvice(for: node))
            return nil
        }
    }

    /// Reads a list and reports each invalid or duplicate element separately; nil if the key is missing or no list.
    package mutating func readList<Value: Hashable>(
        _ table: String, _ key: String, isSecret: Bool = false, _ convert: (TOMLNode) throws(SettingProblem) -> Value
    ) -> [Value]? {
        guard let node = lookUp(table, key) else { return nil }
        let path = "\(table).\(key)"
        guard case .array(let elements) = node else {
            let example = isSecret ? nil : node.displayText.map { "Write \(key) = [\($0)]." }
            report(
                path, isSecret ? nil : node,
                SettingProblem("must be a list; this is \(node.typeDescription)", advice: example))
            return nil
        }
        var accepted: [(index: Int, value: Value)] = []
        for (index, element) in elements.enumerated() {
            do throws(SettingProblem) {
                let value = try convert(element)
                if let first = accepted.first(where: { $0.value == value })?.index {
                    throw SettingProblem("is the same as \(key)[\(first)]", advice: "List each one once.")
                }
                accepted.append((index, value))
            } catch {
                report("\(path)[\(index)]", isSecret ? nil : element, error.withCurlyQuoteAdvice(for: element))
            }
        }
        return accepted.map(\.value)
    }

    /// Calls `read` for each `[[name]]` section, passing the table path to use with the other methods, such as
    /// `protect[0]`.
    package mutating func forEachArrayTable(
        _ name: String, keys: [String], _ read: (inout SettingReader, _ section: String) -> Void
    ) {
        knownSections.append(Section(name: name, keys: keys, isRepeated: true))
        guard let node = document.root[name] else { return }
        guard case .array(let elements) = node else {
            let problem = SettingProblem(
                "needs two brackets, because there can be several",
                advice: "Write [[\(name)]] on its own line.")
            return report(name, at: name, problem)
        }
        for (index, element) in elements.enumerated() {
            if case .table = element {
                read(&self, "\(name)[\(index)]")
            } else {
                let problem = SettingProblem(
                    "must be a section; this is \(element.typeDescription)",
                    advice: "Write [[\(name)]] on its own line.")
                report("\(name)[\(index)]", nil, problem)
            }
        }
    }

    /// Calls `read` for each named subtable, such as `[sites."blog.example.org"]`, passing its name and the table path
    /// to use with the other methods.
    package mutating func forEachNamedTable(
        _ group: String, keys: [String], _ read: (inout SettingReader, _ name: String, _ section: String) -> Void
    ) {
        knownSections.append(Section(name: group, keys: keys, hasNamedSubtables: true))
        guard case .table(let sections)? = document.root[group] else { return }
        for (name, node) in sections.sorted(by: { $0.key < $1.key }) {
            if case .table = node {
                read(&self, name, "\(group).\"\(name)\"")
            } else {
                let problem = SettingProblem(
                    "isn't in a section for one host",
                    advice: "Write [\(group).\"blog.example.org\"] on a line before it.")
                report("\(group).\(name)", nil, problem)
            }
        }
    }

    /// Whether the file has this key.
    package func hasKey(_ table: String, _ key: String) -> Bool { values(of: table)?[key] != nil }

    /// Returns the settings of a section, given as a plain, named or indexed table path.
    private func values(of section: String) -> [String: TOMLNode]? {
        if case .table(let values)? = document.root[section] { return values }
        let names = section.split(separator: ".", maxSplits: 1).map(String.init)
        if names.count == 2, case .table(let sections)? = document.root[names[0]],
            case .table(let values)? = sections[names[1].filter { $0 != "\"" }]
        {
            return values
        }
        let parts = section.dropLast().split(separator: "[")
        guard parts.count == 2, let index = Int(parts[1]), case .array(let elements)? = document.root[String(parts[0])],
            elements.indices.contains(index), case .table(let values) = elements[index]
        else { return nil }
        return values
    }

    /// Whether an error was reported for any key whose path starts with `prefix`.
    package func hasErrors(in prefix: String) -> Bool {
        problems.contains { $0.severity == .error && $0.path?.hasPrefix(prefix) == true }
    }

    /// Reports a problem with the setting at `path`. `node` is the value to show; pass nil for a secret or for none.
    package mutating func report(
        _ path: String, _ node: TOMLNode?, _ problem: SettingProblem, severity: ConfigurationProblem.Severity = .error
    ) {
        // A URL may have a password.
        let value = node?.line.drop { $0 != ":" }.contains("@") == true ? nil : node?.displayText
        problems.append(
            ConfigurationProblem(
                severity, file: file, line: document.locator.line(of: path), path: path, value: value,
                message: problem.message, advice: problem.advice))
    }

    /// Reports every table and key that was never requested.
    package mutating func reportUnknown() {
        for (name, node) in document.root.sorted(by: { $0.key < $1.key }) {
            guard let section = knownSections.first(where: { $0.name == name }) else {
                reportUnknownTopLevelKey(name, node)
                continue
            }
            if section.isRepeated {
                guard case .array(let elements) = node else { continue }
                for index in elements.indices { reportUnknownKeys(of: "\(name)[\(index)]", in: section) }
                continue
            }
            guard case .table(let values) = node else {
                let problem = SettingProblem(
                    "must be a section; this is \(node.typeDescription)",
                    advice: "Write \(section.header) on its own line.")
                report(name, node, problem)
                continue
            }
            if section.hasNamedSubtables {
                for key in values.keys.sorted() { reportUnknownKeys(of: "\(name).\"\(key)\"", in: section) }
                continue
            }
            reportUnknownKeys(of: name, in: section)
        }
    }

    private mutating func reportUnknownKeys(of name: String, in section: Section) {
        for (key, node) in (values(of: name) ?? [:]).sorted(by: { $0.key < $1.key }) where !section.keys.contains(key) {
            // The dots of a name without quotes make sections.
            if section.hasNamedSubtables, case .table = node { continue }
            report("\(name).\(key)", nil, unknownKeyProblem(key, in: section))
        }
    }

    private mutating func reportUnknownTopLevelKey(_ name: String, _ node: TOMLNode) {
        let list = knownSections.map(\.header).joined(separator: ", ")
        if case .table = node {
            let message = "there is no section with this name"
            if let nearest = closestSectionHeader(to: name) {
                report("[\(name)]", at: name, SettingProblem(message, advice: "Did you mean \(nearest)?"))
            } else {
                report("[\(name)]", at: name, SettingProblem(message, advice: "Known sections: \(list)."))
            }
        } else if case .array(let elements) = node, case .table? = elements.first,
            let nearest = closestSectionHeader(to: name)
        {
            let problem = SettingProblem("there is no section with this name", advice: "Did you mean \(nearest)?")
            report("[[\(name)]]", at: name, problem)
        } else if let owningSection = knownSections.first(where: { $0.keys.contains(name) })?.header {
            report(name, at: name, SettingProblem("isn't in a section", advice: "It belongs under \(owningSection)."))
        } else {
            let problem = SettingProblem(
                "isn't in a section, and no section has a setting with this name", advice: "Known sections: \(list).")
            report(name, at: name, problem)
        }
    }

    /// Returns the header of the known section whose name is closest to `name`.
    private func closestSectionHeader(to name: String) -> String? {
        let nearest = SpellingSuggester.closestMatch(name, among: knownSections.map(\.name))
        return knownSections.first { $0.name == nearest }?.header
    }

    /// Reports an error at the line of `path`, naming it `displayPath` in the message.
    private mutating func report(_ displayPath: String, at path: String, _ problem: SettingProblem) {
        problems.append(
            ConfigurationProblem(
                file: file, line: document.locator.line(of: path), path: displayPath, message: problem.message,
                advice: problem.advice))
    }

    private func unknownKeyProblem(_ key: String, in table: Section) -> SettingProblem {
        let message = "there is no such setting in \(table.header)"
        if let nearest = SpellingSuggester.closestMatch(key, among: table.keys) {
            return SettingProblem(message, advice: "Did you mean \(nearest)?")
        }
        // Skip misleading suggestions: a host's `directory` isn't the main site's, a service's `name` isn't the
        // node's, and a DNS provider's `token` isn't a tunnel's.
        if !table.hasNamedSubtables, key != "token", !table.header.hasPrefix("[[") || key != "name",
            let owningSection = knownSections.first(where: { $0.keys.contains(key) })?.header
        {
            return SettingProblem(message, advice: "It belongs under \(owningSection).")
        }
        return SettingProblem(message, advice: "Known settings: \(table.keys.joined(separator: ", ")).")
    }

    /// Records the key as known and returns its value; nil if the file doesn't set it.
    private mutating func lookUp(_ table: String, _ key: String) -> TOMLNode? {
        if let index = knownSections.firstIndex(where: { $0.name == table }) {
            knownSections[index].keys.append(key)
        } else if table.last != "]", !table.contains(".") {
            knownSections.append(Section(name: table, keys: [key]))
        }
        return values(of: table)?[key]
    }
}
