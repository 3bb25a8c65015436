/// The spelling of a path in a manifest: UTF-8 as it is, but what would break a line or mislead a reader's eye
/// (control characters, line separators, marks that turn the direction of writing) and the backslash are written byte
/// by byte as `\xx`, two lower-case hexadecimal digits.
enum EscapedPath {
    struct UnescapeError: Error { let reason: ManifestError.Reason }

    static func escape(_ path: String) -> [UInt8] {
        if path.utf8.allSatisfy(isPlain) { return Array(path.utf8) }
        var escaped: [UInt8] = []
        for scalar in path.unicodeScalars {
            let bytes = UTF8.encode(scalar) ?? UTF8.encodedReplacementCharacter
            guard needsEscaping(scalar) else {
                escaped.append(contentsOf: bytes)
                continue
            }
            for byte in bytes {
                escaped += [UInt8(ascii: "\\"), hexadecimalDigit(byte >> 4), hexadecimalDigit(byte & 0xF)]
            }
        }
        return escaped
    }

    static func unescape(_ text: ArraySlice<UInt8>) -> Result<String, UnescapeError> {
        guard text.count <= 3 * Manifest.maximumPathBytes else { return .failure(UnescapeError(reason: .pathTooLong)) }
        if text.allSatisfy(isPlain) { return .success(String(decoding: text, as: UTF8.self)) }
        guard let bytes = bytes(of: text) else { return .failure(UnescapeError(reason: .badEscape)) }
        guard let path = String(validating: bytes, as: UTF8.self) else {
            return .failure(UnescapeError(reason: .notUTF8))
        }
        // One path, one spelling: whatever escapes too much or too little is refused.
        guard text.elementsEqual(escape(path)) else { return .failure(UnescapeError(reason: .badEscape)) }
        return .success(path)
    }

    /// The path with this spelling, which was checked before.
    static func decodedPath(of escaped: ArraySlice<UInt8>) -> String {
        guard escaped.contains(UInt8(ascii: "\\")) else { return String(decoding: escaped, as: UTF8.self) }
        return String(decoding: bytes(of: escaped) ?? [], as: UTF8.self)
    }

    /// Whether the path with the left spelling comes before that with the right one, in the order of the paths' bytes.
    ///
    /// Up to where the spellings part, the paths are the same. There, one may begin an escape, which may stand for the rest of
    /// a character that both begin with. Inside of an escape both are, and its digits have the order of what they stand for.
    static func precedes(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Bool {
        let (start, other) = (left.startIndex, right.startIndex)
        for offset in 0..<min(left.count, right.count) where left[start + offset] != right[other + offset] {
            let (byte, otherByte) = (left[start + offset], right[other + offset])
            guard byte == UInt8(ascii: "\\") || otherByte == UInt8(ascii: "\\") else { return byte < otherByte }
            let (one, two) = (left[(start + offset)...], right[(other + offset)...])
            return (bytes(of: one) ?? []).lexicographicallyPrecedes(bytes(of: two) ?? [])
        }
        return left.count < right.count
    }

    /// The bytes that a spelling stands for; nil if an escape is none.
    private static func bytes(of escaped: ArraySlice<UInt8>) -> [UInt8]? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(escaped.count)
        var rest = escaped
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "\\") else {
                bytes.append(byte)
                continue
            }
            guard let high = rest.popFirst().flatMap(hexadecimalValue),
                let low = rest.popFirst().flatMap(hexadecimalValue)
            else { return nil }
            bytes.append(high << 4 | low)
        }
        return bytes
    }

    /// Whether a byte stands for itself, whatever is around it: printable ASCII but the backslash.
    private static func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "\\") }

    // Fixed ranges and not Unicode properties: the same path must give the same bytes whatever built the program.
    private static func needsEscaping(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x00...0x1F, 0x5C, 0x7F...0x9F, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069, 0xFEFF: true
        default: false
        }
    }
}
