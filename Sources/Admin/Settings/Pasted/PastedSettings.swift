internal import Wire

/// Converts the pasted names and addresses in settings. Files, commands and forms all pass through here. Stored values
/// don't, so all versions read them alike.
package enum PastedSettings {
    package typealias Table = [String: TOMLNode]

    /// Converts all sections of a document.
    static func converting(_ root: Table) -> Table {
        root.reduce(into: [:]) { result, section in
            let convert = { (node: TOMLNode) in node.fields.map { .table(converting($0, in: section.key)) } ?? node }
            if section.key == "sites", let sites = section.value.fields {
                result[section.key] = .table(renaming(sites, Pasted.host).mapValues(convert))
            } else {
                result[section.key] = section.value.elements.map { .array($0.map(convert)) } ?? convert(section.value)
            }
        }
    }

    /// Converts some or all fields of a section. An address also fills the missing or empty fields that it names.
    static func converting(_ fields: Table, in section: String) -> Table {
        var table = fields
        for (key, node) in fields {
            if let convert = conversion(of: "\(section).\(key)") { table[key] = map(node, convert) }
        }
        for setting in SettingDefinition.all where setting.section == section { setting.rules.convertPasted?(&table) }
        return table
    }

    private static func conversion(of path: String) -> ((String) -> String)? {
        switch path {
        case "app.name": return Pasted.name
        case "sites.names", "app.names", "app.check_host", "http.status_names":
            return Pasted.host
        case "https.names": return Pasted.domain
        case "app.routes": return Pasted.route
        case "https.issuer": return Pasted.url
        case "floating.mdns": return Pasted.mdnsLabel
        case "app.backup": return { $0.contains(".") || $0.contains(":") ? Pasted.url($0) : Pasted.name($0) }
        case "https.email": return { String($0.trimmingPrefix("mailto:")) }
        default: return nil
        }
    }

    /// Converts one field, if the table has it.
    package static func convert(_ field: String, in table: inout Table, with conversion: (String) -> String) {
        table[field] = table[field].map { map($0, conversion) }
    }

    /// Converts the keys and the values of a field that is a table.
    package static func convert(
        _ field: String, in table: inout Table, keys: (String) -> String, values: (String) -> String
    ) {
        guard let fields = table[field]?.fields else { return }
        table[field] = .table(renaming(fields, keys).mapValues { map($0, values) })
    }

    /// Converts a bucket's URL into the fields that it names.
    package static func convertBucket(_ table: inout Table) {
        func adopt(_ pasted: PastedBucket) {
            table["bucket"] = .string(pasted.name)
            if !pasted.prefix.isEmpty { fill("prefix", pasted.prefix, &table) }
            guard let endpoint = pasted.endpoint, isEmpty(table["endpoint"]) else { return }
            table["endpoint"] = .string(endpoint)
            fill("region", pasted.region ?? "", &table)
        }
        // A bucket's name may look like a host.
        if let text = table["bucket"]?.text?.trimmed, let pasted = PastedBucket(text), !pasted.name.isEmpty,
            pasted.isCertain || text.contains(":")
        {
            adopt(pasted)
        }
        guard let text = table["endpoint"]?.text?.trimmed, let pasted = PastedBucket(text) else { return }
        // The endpoint of an unknown provider may have a path of its own.
        if pasted.isCertain, !pasted.name.isEmpty, isEmpty(table["bucket"]) || table["bucket"]?.text == pasted.name {
            table["endpoint"] = nil
            adopt(pasted)
        } else if !text.contains("://") {
            table["endpoint"] = .string(Pasted.url(text))
            if let region = pasted.region { fill("region", region, &table) }
        }
    }

    /// Whether a field is missing or empty.
    package static func isEmpty(_ node: TOMLNode?) -> Bool { node == nil || node == .string("") }

    /// Sets a field that is missing or empty.
    package static func fill(_ key: String, _ text: String, _ table: inout Table) {
        if isEmpty(table[key]) { table[key] = .string(text) }
    }

    private static func map(_ node: TOMLNode, _ convert: (String) -> String) -> TOMLNode {
        if let elements = node.elements { return .array(elements.map { map($0, convert) }) }
        return node.text.map { .string(convert($0.trimmed)) } ?? node
    }

    /// Converts the keys. One that would replace another stays as it is.
    private static func renaming(_ table: Table, _ convert: (String) -> String) -> Table {
        table.keys.sorted().reduce(into: table) { result, key in
            if result[convert(key)] == nil { result[convert(key)] = result.removeValue(forKey: key) }
        }
    }
}
