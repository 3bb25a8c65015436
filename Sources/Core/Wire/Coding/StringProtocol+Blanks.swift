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
        let visible = String(self).unicodeScalars.lazy.filter { !$0.isInvisible }
        return String(String.UnicodeScalarView(visible.map { $0.isBlank ? " " : $0 })).trimmed
    }
}

extension Unicode.Scalar {
    /// Variation selectors and tags don't count, because emoji end with them. U+2800 is the blank Braille pattern.
    fileprivate var isBlank: Bool {
        properties.isWhitespace || value == 0x2800 || isInvisible && !properties.isVariationSelector && value < 0xE0000
    }

    /// Soft hyphens, zero-width spaces, joiners, direction marks and the like. U+FFFC replaces a picture in pasted text.
    fileprivate var isInvisible: Bool {
        !isASCII && !properties.isWhitespace
            && (properties.isDefaultIgnorableCodePoint || value < 0xA0 || value == 0xFFFC)
    }
}
