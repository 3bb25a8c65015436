/// Tells names with a hash of the file's content in them, as build tools make them: `app.3f9ac1d2.js`, `index-BXk3dJ2a.css`. Such a
/// file never changes, so that of another release can't be a wrong answer, and pages that were loaded a moment ago ask for it.
enum HashedName {
    /// The shortest hash that tools put into names.
    private static let shortest = 8

    /// Whether the last part of a path has such a name.
    static func isPart(of path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let pieces = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // The last is the type of the file.
        return pieces.dropLast().contains(where: isHash)
    }

    /// Whether browsers may keep what is at a path for a year, without asking again. That it is a hash must be certain: `iPhone13Pro`
    /// and `20240315a` are none.
    static func isStable(_ path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let pieces = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // Programs name pages by numbers that stay when their content changes; others are UUIDs.
        guard let ending = pieces.last, !["html", "htm"].contains(where: { ending.elementsEqual($0.utf8) }),
            !hasUUID(pieces)
        else {
            return false
        }
        return pieces.dropLast().contains { isHexadecimalHash($0) || isShortHash($0) }
            || isMade(name, in: path[..<name.startIndex], ending)
    }

    /// Whether a script or a style sheet is from a program that names all that it makes by a hash: then what looks like one is one.
    private static func isMade(_ name: Substring, in folder: Substring, _ ending: Substring.UTF8View) -> Bool {
        guard ["js", "mjs", "css"].contains(where: { ending.elementsEqual($0.utf8) }) else { return false }
        // A hash may have hyphens in it, too.
        let stem = name.utf8.dropLast(ending.count + 1)
        guard stem.count > shortest, let mark = stem.dropLast(shortest).last, separators.contains(mark) else {
            return false
        }
        let (hash, first) = (stem.suffix(shortest), stem.prefix { !separators.contains($0) })
        let kinds = Set(hash.map(kind))
        if kinds.isSubset(of: [0, 2]) {
            // As esbuild and Angular write it. Without a digit, it may be a word.
            return kinds.count == 2 && programs.contains { first.elementsEqual($0.utf8) }
        }
        return folders.contains(where: folder.hasSuffix) && kinds.contains(2) && !hash.contains(UInt8(ascii: "."))
            && changes(in: hash) >= (kinds.contains(0) ? 4 : 6) && !(kinds.contains(3) && hasWord(hash))
    }

    /// Whether a capital and two small letters follow each other, as in `Top-Menu`.
    private static func hasWord(_ text: Substring.UTF8View) -> Bool {
        let kinds = text.map { $0 == UInt8(ascii: "_") ? 3 : kind($0) }
        return kinds.indices.contains { kinds[$0...].starts(with: [2, 1, 1]) }
    }

    /// Parts of a program, as its build names them.
    private static let programs = ["chunk", "main", "polyfills", "styles", "scripts"]
    /// Where Vite, Astro, SvelteKit and Next.js put what they make.
    private static let folders = [
        "/assets/", "/_astro/", "/_app/immutable/chunks/", "/_app/immutable/entry/", "/_app/immutable/nodes/",
        "/_app/immutable/assets/", "/_next/static/chunks/", "/_next/static/css/",
    ]

    private static func hasUUID(_ pieces: [Substring.UTF8View]) -> Bool {
        let lengths = pieces.map(\.count)
        return lengths.indices.contains { lengths[$0...].starts(with: [8, 4, 4, 4, 12]) }
    }

    /// As webpack, Hugo and Rails write it.
    private static func isHexadecimalHash(_ piece: Substring.UTF8View) -> Bool {
        guard piece.count >= shortest, piece.allSatisfy({ kind($0) == 0 || ("a"..."f").contains(UnicodeScalar($0)) })
        else {
            return false
        }
        return changes(in: piece) >= (piece.count >= 16 ? 2 : 3)
    }

    /// Eight letters and digits, as Vite and esbuild write them: capitals, small letters and digits in turn, or capitals and digits.
    private static func isShortHash(_ piece: Substring.UTF8View) -> Bool {
        let kinds = piece.map(kind)
        guard piece.count == shortest, !kinds.contains(3), kinds.contains(0), kinds.contains(2) else { return false }
        // Four of a kind in a row are a word or a year.
        let hasWord = (0...4).contains { start in Set(kinds[start..<start + 4]).count == 1 }
        return !hasWord && changes(in: piece) >= 4
    }

    /// How often digits follow letters, or letters of one kind those of another.
    private static func changes(in piece: Substring.UTF8View) -> Int {
        zip(piece, piece.dropFirst()).count { kind($0) != kind($1) }
    }

    /// 0 for a digit, 1 for a small letter, 2 for a capital, 3 for anything else.
    private static func kind(_ byte: UInt8) -> Int {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): 0
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "_"): 1
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): 2
        default: 3
        }
    }

    private static let separators: Set<UInt8> = [UInt8(ascii: "."), UInt8(ascii: "-")]

    /// Letters alone are a word, and digits alone a date.
    private static func isHash(_ piece: Substring.UTF8View) -> Bool {
        guard piece.count >= shortest else { return false }
        let digits = piece.count { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        return digits > 0 && digits < piece.count
    }
}
