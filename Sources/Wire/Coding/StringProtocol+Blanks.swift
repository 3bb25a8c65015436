/// Removes the blanks that keyboards and clipboards add to what people type.
extension StringProtocol {
    /// The string without leading and trailing whitespace, newlines and zero-width characters.
    public var trimmed: String {
        let scalars = String(self).unicodeScalars
        guard let first = scalars.firstIndex(where: { !$0.isBlank }),
            let last = scalars.lastIndex(where: { !$0.isBlank })
        else { return "" }
        return String(scalars[first...last])
    }

    /// A key for comparing names that look alike: trimmed, without zero-width characters, and with an ASCII space for
    /// any other whitespace.
    public var foldingBlanks: String {
        if utf8.allSatisfy({ (0x21..<0x80).contains($0) }) { return String(self) }
        let visible = trimmed.unicodeScalars.lazy.filter { !$0.isZeroWidth }
        return String(String.UnicodeScalarView(visible.map { $0.isBlank ? " " : $0 }))
    }
}

extension Unicode.Scalar {
    fileprivate var isBlank: Bool { properties.isWhitespace || isZeroWidth }

    /// Soft hyphens, zero-width spaces, joiners, direction marks and byte order marks. Variation selectors and tags
    /// don't count, because emoji end with them.
    fileprivate var isZeroWidth: Bool {
        switch value {
        case 0xAD, 0x61C, 0x180E, 0x200B...0x200F, 0x202A...0x202E, 0x2060...0x2069, 0xFEFF: true
        default: false
        }
    }
}
