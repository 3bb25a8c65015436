/// Tells names with a hash of the file's content in them, as build tools make them: `app.3f9ac1d2.js`, `index-BXk3dJ2a.css`. Such a
/// file never changes, so that of another release can't be a wrong answer, and pages that were loaded a moment ago ask for it.
enum HashedFileName {
    /// The shortest hash that tools put into names.
    private static let minHashLength = 8

    /// Whether the last part of a path has such a name.
    static func mayContainHash(in path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let segments = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // The last is the type of the file.
        return segments.dropLast().contains(where: mayBeHash)
    }

    /// Whether browsers may keep what is at a path for a year, without asking again. That it is a hash must be certain: `iPhone13Pro`
    /// and `20240315a` are none.
    static func isImmutable(_ path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let segments = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // Programs name pages by numbers that stay when their content changes; others are UUIDs.
        guard let fileExtension = segments.last,
            !["html", "htm"].contains(where: { fileExtension.elementsEqual($0.utf8) }),
            !hasUUID(segments)
        else {
            return false
        }
        return segments.dropLast().contains { isHexadecimalHash($0) || isShortHash($0) }
            || isBundlerOutput(name, in: path[..<name.startIndex], fileExtension)
    }

    /// Whether a script or a style sheet is from a program that names all that it makes by a hash: then what looks like one is one.
    private static func isBundlerOutput(_ name: Substring, in folder: Substring, _ fileExtension: Substring.UTF8View)
        -> Bool
    {
        guard ["js", "mjs", "css"].contains(where: { fileExtension.elementsEqual($0.utf8) }) else { return false }
        // A hash may have hyphens in it, too.
        let stem = name.utf8.dropLast(fileExtension.count + 1)
        guard stem.count > minHashLength, let separator = stem.dropLast(minHashLength).last,
            separators.contains(separator)
        else {
            return false
        }
        let (hash, first) = (stem.suffix(minHashLength), stem.prefix { !separators.contains($0) })
        let classes = Set(hash.map(characterClass))
        if classes.isSubset(of: [0, 2]) {
            // As esbuild and Angular write it. Without a digit, it may be a word.
            return classes.count == 2 && bundleNames.contains { first.elementsEqual($0.utf8) }
        }
        return bundlerFolders.contains(where: folder.hasSuffix) && classes.contains(2)
            && !hash.contains(UInt8(ascii: "."))
            && classTransitions(in: hash) >= (classes.contains(0) ? 4 : 6) && !(classes.contains(3) && hasWord(hash))
    }

    /// Whether a capital and two small letters follow each other, as in `Top-Menu`.
    private static func hasWord(_ text: Substring.UTF8View) -> Bool {
        let classes = text.map { $0 == UInt8(ascii: "_") ? 3 : characterClass($0) }
        return classes.indices.contains { classes[$0...].starts(with: [2, 1, 1]) }
    }

    /// Parts of a program, as its build names them.
    private static let bundleNames = ["chunk", "main", "polyfills", "styles", "scripts"]
    /// Where Vite, Astro, SvelteKit and Next.js put what they make.
    private static let bundlerFolders = [
        "/assets/", "/_astro/", "/_app/immutable/chunks/", "/_app/immutable/entry/", "/_app/immutable/nodes/",
        "/_app/immutable/assets/", "/_next/static/chunks/", "/_next/static/css/",
    ]

    private static func hasUUID(_ segments: [Substring.UTF8View]) -> Bool {
        let lengths = segments.map(\.count)
        return lengths.indices.contains { lengths[$0...].starts(with: [8, 4, 4, 4, 12]) }
    }

    /// As webpack, Hugo and Rails write it.
    private static func isHexadecimalHash(_ segment: Substring.UTF8View) -> Bool {
        guard segment.count >= minHashLength,
            segment.allSatisfy({ characterClass($0) == 0 || ("a"..."f").contains(UnicodeScalar($0)) })
        else {
            return false
        }
        return classTransitions(in: segment) >= (segment.count >= 16 ? 2 : 3)
    }

    /// Eight letters and digits, as Vite and esbuild write them: capitals, small letters and digits in turn, or capitals and digits.
    private static func isShortHash(_ segment: Substring.UTF8View) -> Bool {
        let classes = segment.map(characterClass)
        guard segment.count == minHashLength, !classes.contains(3), classes.contains(0), classes.contains(2) else {
            return false
        }
        // Four of a kind in a row are a word or a year.
        let hasWord = (0...4).contains { start in Set(classes[start..<start + 4]).count == 1 }
        return !hasWord && classTransitions(in: segment) >= 4
    }

    /// How often digits follow letters, or letters of one kind those of another.
    private static func classTransitions(in segment: Substring.UTF8View) -> Int {
        zip(segment, segment.dropFirst()).count { characterClass($0) != characterClass($1) }
    }

    /// 0 for a digit, 1 for a small letter, 2 for a capital, 3 for anything else.
    private static func characterClass(_ byte: UInt8) -> Int {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): 0
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "_"): 1
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): 2
        default: 3
        }
    }

    private static let separators: Set<UInt8> = [UInt8(ascii: "."), UInt8(ascii: "-")]

    /// Letters alone are a word, and digits alone a date.
    private static func mayBeHash(_ segment: Substring.UTF8View) -> Bool {
        guard segment.count >= minHashLength else { return false }
        let digits = segment.count { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        return digits > 0 && digits < segment.count
    }
}
