/// Recognizes file names with a content hash, as build tools generate them: `app.3f9ac1d2.js`, `index-BXk3dJ2a.css`.
///
/// Such a file never changes, so it can safely be served from an adjacent release to pages that were loaded around a
/// switch.
enum HashedFileName {
    /// The length of the shortest hash that build tools use.
    private static let minHashLength = 8

    /// A loose test of whether the last component of `path` contains a hash.
    static func mayContainHash(in path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let segments = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // The last segment is the file extension.
        return segments.dropLast().contains(where: mayBeHash)
    }

    /// A strict test of whether browsers may cache `path` for a year without revalidating.
    ///
    /// The hash must be unmistakable: `iPhone13Pro` and `20240315a` don't qualify.
    static func isImmutable(_ path: String) -> Bool {
        let name = path[(path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex)...]
        let segments = name.utf8.split(omittingEmptySubsequences: true) { separators.contains($0) }
        // HTML pages are often named by IDs that survive content changes, and a UUID isn't a content hash.
        guard let fileExtension = segments.last,
            !["html", "htm"].contains(where: { fileExtension.elementsEqual($0.utf8) }),
            !hasUUID(segments)
        else {
            return false
        }
        return segments.dropLast().contains { isHexadecimalHash($0) || isShortHash($0) }
            || isBundlerOutput(name, in: path[..<name.startIndex], fileExtension)
    }

    /// Whether this is a script or style sheet from a bundler that hashes all its output, so that weaker evidence
    /// suffices.
    private static func isBundlerOutput(_ name: Substring, in folder: Substring, _ fileExtension: Substring.UTF8View)
        -> Bool
    {
        guard ["js", "mjs", "css"].contains(where: { fileExtension.elementsEqual($0.utf8) }) else { return false }
        // The hash itself may contain hyphens.
        let stem = name.utf8.dropLast(fileExtension.count + 1)
        guard stem.count > minHashLength, let separator = stem.dropLast(minHashLength).last,
            separators.contains(separator)
        else {
            return false
        }
        let (hash, first) = (stem.suffix(minHashLength), stem.prefix { !separators.contains($0) })
        let classes = Set(hash.map(characterClass))
        if classes.isSubset(of: [.digit, .uppercase]) {
            // The style of esbuild and Angular. Without a digit, it could be a word.
            return classes.count == 2 && bundleNames.contains { first.elementsEqual($0.utf8) }
        }
        return bundlerFolders.contains(where: folder.hasSuffix) && classes.contains(.uppercase)
            && !hash.contains(UInt8(ascii: "."))
            && classTransitions(in: hash) >= (classes.contains(.digit) ? 4 : 6)
            && !(classes.contains(.other) && hasWord(hash))
    }

    /// Whether an uppercase letter is followed by two lowercase ones, as in `Top-Menu`.
    private static func hasWord(_ text: Substring.UTF8View) -> Bool {
        let classes = text.map { $0 == UInt8(ascii: "_") ? CharacterClass.other : characterClass($0) }
        let word: [CharacterClass] = [.uppercase, .lowercase, .lowercase]
        return classes.indices.contains { classes[$0...].starts(with: word) }
    }

    /// The names that bundlers give to their output files.
    private static let bundleNames = ["chunk", "main", "polyfills", "styles", "scripts"]
    /// The output folders of Vite, Astro, SvelteKit and Next.js.
    private static let bundlerFolders = [
        "/assets/", "/_astro/", "/_app/immutable/chunks/", "/_app/immutable/entry/", "/_app/immutable/nodes/",
        "/_app/immutable/assets/", "/_next/static/chunks/", "/_next/static/css/",
    ]

    private static func hasUUID(_ segments: [Substring.UTF8View]) -> Bool {
        let lengths = segments.map(\.count)
        return lengths.indices.contains { lengths[$0...].starts(with: [8, 4, 4, 4, 12]) }
    }

    /// Whether `segment` is a hexadecimal hash in the style of webpack, Hugo and Rails.
    private static func isHexadecimalHash(_ segment: Substring.UTF8View) -> Bool {
        guard segment.count >= minHashLength,
            segment.allSatisfy({ characterClass($0) == .digit || ("a"..."f").contains(UnicodeScalar($0)) })
        else {
            return false
        }
        return classTransitions(in: segment) >= (segment.count >= 16 ? 2 : 3)
    }

    /// Whether `segment` is an eight-character hash in the style of Vite and esbuild: a mix of digits, uppercase and
    /// optionally lowercase letters.
    private static func isShortHash(_ segment: Substring.UTF8View) -> Bool {
        let classes = segment.map(characterClass)
        guard segment.count == minHashLength, !classes.contains(.other), classes.contains(.digit),
            classes.contains(.uppercase)
        else {
            return false
        }
        // Four characters of one class in a row suggest a word or a year.
        let hasWord = (0...4).contains { start in Set(classes[start..<start + 4]).count == 1 }
        return !hasWord && classTransitions(in: segment) >= 4
    }

    /// The number of adjacent characters whose classes differ.
    private static func classTransitions(in segment: Substring.UTF8View) -> Int {
        zip(segment, segment.dropFirst()).count { characterClass($0) != characterClass($1) }
    }

    private enum CharacterClass { case digit, lowercase, uppercase, other }

    /// An underscore counts as a lowercase letter.
    private static func characterClass(_ byte: UInt8) -> CharacterClass {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): .digit
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "_"): .lowercase
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): .uppercase
        default: .other
        }
    }

    private static let separators: Set<UInt8> = [UInt8(ascii: "."), UInt8(ascii: "-")]

    /// Whether `segment` is long enough and mixes digits with other characters. Letters alone suggest a word, digits
    /// alone a date.
    private static func mayBeHash(_ segment: Substring.UTF8View) -> Bool {
        guard segment.count >= minHashLength else { return false }
        let digits = segment.count { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        return digits > 0 && digits < segment.count
    }
}
