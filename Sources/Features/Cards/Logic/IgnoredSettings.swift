/// The settings of a file that Bramble doesn't use, by name. Values are never kept, because they may be secret.
struct IgnoredSettings: Hashable, Sendable {
    /// The maximum number of names.
    static let maxCount = 20

    /// The names in the file's order, without duplicates. They are printable ASCII.
    private(set) var names: [String] = []

    /// Adds a key from the file, unless it doesn't look like a setting's name.
    mutating func add(key: String) {
        let isName = (1...32).contains(key.utf8.count) && key.utf8.allSatisfy(\.isNameByte)
        add(isName ? key : "a setting with an unusual name")
    }

    mutating func add(_ name: String) {
        guard !names.contains(name), names.count < Self.maxCount else { return }
        names.append(names.count == Self.maxCount - 1 ? "and more" : name)
    }
}
