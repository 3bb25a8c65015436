public import Wire

extension ByteWriter {
    /// The bytes as the value of a hidden setting: a TOML string of hexadecimal digits.
    public var hiddenValue: String { "\"" + bytes.map(\.hexadecimal).joined() + "\"" }
}

extension ByteReader {
    /// Reads the value of a hidden setting. The reader is empty if the value is missing or isn't hexadecimal.
    public init(hiddenValue: String?) {
        let digits = (hiddenValue ?? "").dropFirst().dropLast().map(\.hexDigitValue)
        let bytes = stride(from: 1, to: digits.count, by: 2).compactMap { index -> UInt8? in
            guard let high = digits[index - 1], let low = digits[index] else { return nil }
            return UInt8(high << 4 | low)
        }
        self.init(bytes.count == digits.count / 2 ? bytes : [])
    }
}
