/// Finds "did you mean" suggestions for a mistyped name.
public enum SpellingSuggester {
    /// Returns the candidate closest to `name` if it is close enough to be a typo. The first one wins a tie.
    public static func closestMatch(_ name: String, among candidates: [String]) -> String? {
        let target = normalized(name)
        let limit = max(1, target.count / 3)
        var best: (name: String, distance: Int)?
        for candidate in candidates {
            let distance = editDistance(target, normalized(candidate))
            if distance <= limit, distance < best?.distance ?? .max { best = (candidate, distance) }
        }
        return best?.name
    }

    /// Returns the number of insertions, deletions, substitutions and adjacent swaps between two strings (optimal
    /// string alignment).
    static func editDistance(_ left: [UInt8], _ right: [UInt8]) -> Int {
        var twoRowsBack: [Int] = []
        var previous = Array(0...right.count)
        for (row, letter) in left.enumerated() {
            var current = [row + 1]
            for (column, other) in right.enumerated() {
                var cost = min(previous[column + 1] + 1, current[column] + 1)
                cost = min(cost, previous[column] + (letter == other ? 0 : 1))
                if row > 0, column > 0, letter == right[column - 1], left[row - 1] == other {
                    cost = min(cost, twoRowsBack[column - 1] + 1)
                }
                current.append(cost)
            }
            twoRowsBack = previous
            previous = current
        }
        return previous.last ?? 0
    }

    /// Lowercases `name`, removes hyphens, underscores and spaces, and considers only its first 64 bytes.
    private static func normalized(_ name: String) -> [UInt8] {
        name.utf8.prefix(64).compactMap { byte in
            switch byte {
            case UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: " "): nil
            case UInt8(ascii: "A")...UInt8(ascii: "Z"): byte + 32
            default: byte
            }
        }
    }
}
