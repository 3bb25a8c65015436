/// What `_headers` changes in the fields of one response.
public struct HeaderChanges: Hashable, Sendable {
    /// A field with its value.
    public struct Field: Hashable, Sendable {
        /// As it is written in the file.
        public let name: String
        /// Without line ends.
        public var value: String
    }

    /// The fields to send, in place of those that the server has for them.
    public private(set) var fields: [Field] = []
    /// The fields not to send, in lower case.
    public private(set) var removed: Set<String> = []

    /// No change.
    public init() {}

    /// Whether nothing changes.
    public var isEmpty: Bool { fields.isEmpty && removed.isEmpty }

    /// Whether the server's own value for a field counts. `name` is in lower case.
    public func keepsDefault(_ name: String) -> Bool {
        !removed.contains(name) && !fields.contains { $0.name.lowercased() == name }
    }

    /// The fields for an answer that isn't the file at this address. At a private address, the visitor may not have given a password.
    public func fieldsForNonFileResponse(isPrivate: Bool) -> [Field] {
        fields.filter { field in
            let name = field.name.lowercased()
            return isPrivate
                ? HeaderField.isPolicy(name) : !HeaderField.describesContent(name) && !HeaderField.controlsCaching(name)
        }
    }

    /// Removes `Content-Encoding`, and returns its value in lower case.
    public mutating func takeContentEncoding() -> String? {
        fields.firstIndex { $0.name.lowercased() == "content-encoding" }.map {
            fields.remove(at: $0).value.lowercased()
        }
    }

    /// Leaves it to the server how long a response may be kept, and by whom.
    public mutating func removeCachingChanges() {
        fields.removeAll { HeaderField.controlsCaching($0.name) }
        removed = removed.filter { !HeaderField.controlsCaching($0) }
    }

    /// Whether it lets caches keep a response for a day or longer.
    public var allowsLongCaching: Bool {
        fields.contains { field in
            guard HeaderField.controlsCaching(field.name) else { return false }
            return field.value.lowercased().split(separator: ",").contains { directive in
                let parts = directive.split(separator: "=").map { $0.filter { $0 != " " } }
                return parts.first == "immutable"
                    || ["max-age", "s-maxage"].contains(parts.first) && parts.count > 1
                        && (Int(parts[1]) ?? .max) >= 86400
            }
        }
    }

    mutating func set(_ field: Field, isSameBlock: Bool) {
        let name = field.name.lowercased()
        removed.remove(name)
        guard name != "set-cookie", let index = fields.firstIndex(where: { $0.name.lowercased() == name }) else {
            return fields.append(field)
        }
        if HeaderField.isSingleValued(name), !isSameBlock {
            fields[index].value = field.value
        } else {
            fields[index].value += ", " + field.value
        }
    }

    mutating func remove(_ name: String) {
        fields.removeAll { $0.name.lowercased() == name.lowercased() }
        removed.insert(name.lowercased())
    }
}
