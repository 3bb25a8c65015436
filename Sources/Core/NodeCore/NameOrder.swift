/// Natural sort order for names: case-insensitive, with digits compared as numbers, so node-2 comes before node-10.
public enum NameOrder {
    /// Whether `left` sorts before `right`.
    public static func isBefore(_ left: String, _ right: String) -> Bool {
        let (one, other) = (parts(of: left), parts(of: right))
        for (part, counterpart) in zip(one, other) where part != counterpart { return part < counterpart }
        // Names that differ only in case or leading zeros still need a stable order.
        return one.count == other.count ? left < right : one.count < other.count
    }

    /// One non-digit character, or a run of digits.
    private enum Part: Comparable {
        /// The digit count and the digits, both without leading zeros.
        case number(Int, String)
        case letter(String)
    }

    private static func parts(of name: String) -> [Part] {
        var parts: [Part] = []
        var rest = name[...]
        while let first = rest.first {
            let digits = rest.prefix { ("0"..."9").contains($0) }
            if digits.isEmpty {
                parts.append(.letter(first.lowercased()))
                rest = rest.dropFirst()
            } else {
                let number = digits.drop { $0 == "0" }
                parts.append(.number(number.count, String(number)))
                rest = rest[digits.endIndex...]
            }
        }
        return parts
    }
}
