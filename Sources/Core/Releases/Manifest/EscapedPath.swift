/// The escaping of paths in a manifest.
///
/// Paths are plain UTF-8, except that control characters, line separators, bidirectional marks and the backslash are
/// written byte by byte as `\xx` with two lowercase hex digits. They could break a line or mislead a reader.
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

    /// Decodes an escaped path. Fails unless it is valid UTF-8 in the canonical form.
    static func unescape(_ text: ArraySlice<UInt8>) -> Result<String, UnescapeError> {
        guard text.count <= 3 * Manifest.maximumPathBytes else { return .failure(UnescapeError(reason: .pathTooLong)) }
        if text.allSatisfy(isPlain) { return .success(String(decoding: text, as: UTF8.self)) }
        guard let bytes = bytes(of: text) else { return .failure(UnescapeError(reason: .badEscape)) }
        guard let path = String(validating: bytes, as: UTF8.self) else {
            return .failure(UnescapeError(reason: .notUTF8))
        }
        // Only the canonical form is accepted: a path that escapes too much or too little is rejected.
        guard text.elementsEqual(escape(path)) else { return .failure(UnescapeError(reason: .badEscape)) }
        return .success(path)
    }

    /// Unescapes a path that has already been validated.
    static func decodedPath(of escaped: ArraySlice<UInt8>) -> String {
        guard escaped.contains(UInt8(ascii: "\\")) else { return String(decoding: escaped, as: UTF8.self) }
        return String(decoding: bytes(of: escaped) ?? [], as: UTF8.self)
    }

    /// Whether `left` sorts before `right` in the byte order of the unescaped paths.
    ///
    /// The paths are equal up to the first differing byte. If an escape starts there, the remainders are unescaped and
    /// compared, because the escape may stand for a character whose first bytes both paths share. A difference inside
    /// an escape needs no special case: hex digits sort like their values.
    static func precedes(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Bool {
        let (leftStart, rightStart) = (left.startIndex, right.startIndex)
        for offset in 0..<min(left.count, right.count) where left[leftStart + offset] != right[rightStart + offset] {
            let (byte, otherByte) = (left[leftStart + offset], right[rightStart + offset])
            guard byte == UInt8(ascii: "\\") || otherByte == UInt8(ascii: "\\") else { return byte < otherByte }
            let (leftRest, rightRest) = (left[(leftStart + offset)...], right[(rightStart + offset)...])
            return (bytes(of: leftRest) ?? []).lexicographicallyPrecedes(bytes(of: rightRest) ?? [])
        }
        return left.count < right.count
    }

    /// Returns the unescaped bytes, or nil if an escape sequence is malformed.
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

    /// Whether a byte never needs escaping: printable ASCII except the backslash.
    private static func isPlain(_ byte: UInt8) -> Bool { (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "\\") }

    // Uses fixed ranges instead of Unicode properties, so that a path encodes identically with every toolchain.
    private static func needsEscaping(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x00...0x1F, 0x5C, 0x7F...0x9F, 0x200E, 0x200F, 0x2028...0x202E, 0x2066...0x2069, 0xFEFF: true
        default: false
        }
    }
}
