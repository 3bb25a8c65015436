internal import HTTPCore
package import Releases

extension CompressedVariants.Coding {
    /// The coding's token in `Accept-Encoding` and `Content-Encoding`, from the IANA registry.
    package var token: String {
        switch self {
        case .brotli: "br"
        case .zstd: "zstd"
        case .gzip: "gzip"
        }
    }
}

/// A parsed `Accept-Encoding` header (RFC 9110 §12.5.3).
struct AcceptEncoding {
    /// The q-value of each coding in thousandths; nil if the client doesn't list the coding.
    private var weights: (brotli: Int?, zstd: Int?, gzip: Int?) = (nil, nil, nil)
    private var identityWeight: Int?
    private var wildcardWeight: Int?

    /// Parses the header. Repeated header lines count as one list (RFC 9110 §5.3).
    init(_ value: Range<Int>, extraValues: [Range<Int>] = [], in bytes: Span<UInt8>) {
        parse(value, in: bytes)
        for value in extraValues { parse(value, in: bytes) }
    }

    private mutating func parse(_ value: Range<Int>, in bytes: Span<UInt8>) {
        var list = HeaderListIterator(value)
        while let element = list.next(in: bytes) {
            let end = bytes.firstIndex(of: UInt8(ascii: ";"), in: element) ?? element.upperBound
            let weight = Self.weight(end..<element.upperBound, in: bytes)
            setWeight(bytes.trimmed(element.lowerBound..<end), weight, in: bytes)
        }
    }

    private mutating func setWeight(_ name: Range<Int>, _ weight: Int, in bytes: Span<UInt8>) {
        switch name.count {
        case 1 where bytes.matches(name, "*"): wildcardWeight = weight
        case 2 where bytes.matchesIgnoringCase(name, "br"): weights.brotli = weight
        case 4 where bytes.matchesIgnoringCase(name, "gzip"): weights.gzip = weight
        case 4 where bytes.matchesIgnoringCase(name, "zstd"): weights.zstd = weight
        // RFC 9110 §8.4.1.3: a legacy alias of gzip.
        case 6 where bytes.matchesIgnoringCase(name, "x-gzip"): weights.gzip = weight
        case 8 where bytes.matchesIgnoringCase(name, "identity"): identityWeight = weight
        default: break
        }
    }

    /// Parses the q-value after `;q=`, in thousandths. The default is 1000.
    private static func weight(_ parameters: Range<Int>, in bytes: Span<UInt8>) -> Int {
        guard let equals = bytes.firstIndex(of: UInt8(ascii: "="), in: parameters) else { return 1000 }
        var (weight, unit, isFraction) = (0, 1000, false)
        for index in bytes.trimmed(equals + 1..<parameters.upperBound) {
            if bytes[index] == UInt8(ascii: "."), !isFraction {
                isFraction = true
                continue
            }
            guard bytes[index].isDigit, unit > 0 else { break }
            if isFraction { unit /= 10 }
            weight += Int(bytes[index] - UInt8(ascii: "0")) * unit
        }
        return min(weight, 1000)
    }

    /// The q-value of `coding` (nil for identity) in thousandths; 0 means not acceptable.
    func weight(of coding: CompressedVariants.Coding?) -> Int {
        switch coding {
        case nil: identityWeight ?? 1
        case .brotli: weights.brotli ?? wildcardWeight ?? 0
        case .zstd: weights.zstd ?? wildcardWeight ?? 0
        case .gzip: weights.gzip ?? wildcardWeight ?? 0
        }
    }

    /// The variant with the highest q-value, the first on a tie; nil if the uncompressed file should be sent.
    func preferredVariant(of variants: [FileVariant]) -> FileVariant? {
        var (best, bestWeight) = (FileVariant?.none, 0)
        for variant in variants {
            let weight = weight(of: variant.coding)
            if weight > bestWeight { (best, bestWeight) = (variant, weight) }
        }
        return identityWeight ?? 0 > bestWeight ? nil : best
    }
}
