/// The result of percent-decoding (RFC 3986 §2.1). The web server has its own decoder for the paths of requests.
public struct PercentDecoded: Sendable {
    /// The decoded bytes. A `%` without two hexadecimal digits after it stays as it is.
    public private(set) var bytes: [UInt8] = []
    private var isWellFormed = true

    /// Decodes `encoded` once.
    /// - Parameter isForm: Whether `+` stands for a space.
    public init(_ encoded: some Collection<UInt8>, isForm: Bool = false) {
        var rest = Array(encoded)[...]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                bytes.append(isForm && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
                continue
            }
            let digits = rest.prefix(2).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            if digits.count == 2 {
                bytes.append(UInt8(digits[0] << 4 | digits[1]))
                rest = rest.dropFirst(2)
            } else {
                bytes.append(byte)
                isWellFormed = false
            }
        }
    }

    /// The decoded text; nil if an escape is malformed, or the result isn't UTF-8.
    public var text: String? { isWellFormed ? String(validating: bytes, as: UTF8.self) : nil }
}
