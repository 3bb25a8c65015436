/// The changes that `_headers` makes to the header fields of one response.
public struct HeaderChanges: Hashable, Sendable {
    /// A header field.
    public struct Field: Hashable, Sendable {
        /// The field name as written in the file.
        public let name: String
        /// The field value, which contains no line breaks.
        public var value: String
    }

    /// The fields to send, replacing the server's defaults of the same name.
    public private(set) var fields: [Field] = []
    /// The lowercased names of the fields to omit.
    public private(set) var removed: Set<String> = []

    /// Creates an empty set of changes.
    public init() {}

    /// Whether nothing changes.
    public var isEmpty: Bool { fields.isEmpty && removed.isEmpty }

    /// Whether the server's default for a field is neither replaced nor removed. `name` must be lowercase.
    public func keepsDefault(_ name: String) -> Bool {
        !removed.contains(name) && !fields.contains { $0.name.lowercased() == name }
    }

    /// Returns the fields that apply to a response without the requested file, such as an error. For a private path
    /// only policy fields apply, because the client may not be authenticated.
    public func fieldsForNonFileResponse(isPrivate: Bool) -> [Field] {
        fields.filter { field in
            let name = field.name.lowercased()
            return isPrivate
                ? HeaderField.isPolicy(name) : !HeaderField.describesContent(name) && !HeaderField.controlsCaching(name)
        }
    }

    /// Removes `Content-Encoding`, and returns its value in lower case; nil if it is not set.
    public mutating func takeContentEncoding() -> String? {
        fields.firstIndex { $0.name.lowercased() == "content-encoding" }.map {
            fields.remove(at: $0).value.lowercased()
        }
    }

    /// Drops all changes to caching fields, so that the server's defaults apply.
    public mutating func removeCachingChanges() {
        fields.removeAll { HeaderField.controlsCaching($0.name) }
        removed = removed.filter { !HeaderField.controlsCaching($0) }
    }

    /// Whether the fields let caches keep the response for a day or longer.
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

    /// Adds a field. A repeated name is joined with a comma, except that a later block overrides a single-valued field,
    /// and `Set-Cookie` stays separate. `isSameBlock` is whether the current block has already set this name.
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

    /// Removes a field, including the server's default for it.
    mutating func remove(_ name: String) {
        fields.removeAll { $0.name.lowercased() == name.lowercased() }
        removed.insert(name.lowercased())
    }
}
