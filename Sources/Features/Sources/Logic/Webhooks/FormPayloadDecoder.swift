/// Decodes the body `payload=…` of a form as it arrives. It doesn't validate, because a signature covers its output.
struct FormPayloadDecoder {
    private var prefixLeft = "payload=".utf8.count
    /// The number of digits that a percent escape still needs, and its value so far.
    private var escape: (digitsLeft: Int, value: UInt8) = (0, 0)

    /// Returns the decoded bytes that the next bytes of the body complete.
    mutating func decode(_ bytes: [UInt8]) -> [UInt8] {
        let skipped = min(prefixLeft, bytes.count)
        prefixLeft -= skipped
        var decoded: [UInt8] = []
        decoded.reserveCapacity(bytes.count)
        for byte in bytes.dropFirst(skipped) {
            if escape.digitsLeft > 0 {
                escape = (escape.digitsLeft - 1, escape.value << 4 | (byte.hexadecimalValue ?? 0))
                if escape.digitsLeft == 0 { decoded.append(escape.value) }
            } else if byte == UInt8(ascii: "%") {
                escape = (2, 0)
            } else {
                decoded.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        return decoded
    }
}

extension UInt8 {
    /// The value of this ASCII character as a hexadecimal digit.
    var hexadecimalValue: UInt8? { Character(Unicode.Scalar(self)).hexDigitValue.map { UInt8($0) } }
}
