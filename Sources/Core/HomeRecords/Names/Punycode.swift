/// Converts internationalized host names to their ASCII form (RFC 3492).
public enum Punycode {
    /// Returns `xn--bcher-kva.de` for `Bücher.de`. A label that may need Unicode normalization stays as it is.
    public static func host(_ text: some StringProtocol) -> String {
        String(text).split(separator: ".", omittingEmptySubsequences: false).map { label -> String in
            let scalars = Array(label.lowercased().unicodeScalars)
            let letters = scalars.filter { !$0.isASCII }
            guard !letters.isEmpty, scalars.count < 64, scalars.count == label.count, letters.allSatisfy(isNormalLetter)
            else { return String(label) }
            return "xn--" + encode(scalars.map { Int($0.value) })
        }.joined(separator: ".")
    }

    private static func isNormalLetter(_ scalar: Unicode.Scalar) -> Bool {
        scalar == "ß" || scalar == "ς" || scalar.properties.isAlphabetic && !scalar.properties.changesWhenNFKCCaseFolded
    }

    private static func encode(_ points: [Int]) -> String {
        let digits = Array("abcdefghijklmnopqrstuvwxyz0123456789".utf8)
        var output = points.filter { $0 < 128 }.map { UInt8($0) }
        var (count, next, delta, bias, damping) = (output.count, 128, 0, 72, 700)
        if count > 0 { output.append(UInt8(ascii: "-")) }
        for letter in Set(points).sorted() where letter >= 128 {
            delta += (letter - next) * (count + 1)
            for point in points {
                if point < letter { delta += 1 }
                guard point == letter else { continue }
                var rest = delta
                for position in 1... {
                    let threshold = min(max(36 * position - bias, 1), 26)
                    if rest < threshold { break }
                    let (quotient, remainder) = (rest - threshold).quotientAndRemainder(dividingBy: 36 - threshold)
                    output.append(digits[threshold + remainder])
                    rest = quotient
                }
                output.append(digits[rest])
                count += 1
                delta /= damping
                (bias, delta, damping) = (adaptedBias(delta + delta / count), 0, 2)
            }
            (delta, next) = (delta + 1, letter + 1)
        }
        return String(decoding: output, as: UTF8.self)
    }

    private static func adaptedBias(_ delta: Int) -> Int {
        if delta > 455 { return 36 + adaptedBias(delta / 35) }
        return 36 * delta / (delta + 38)
    }
}
