/// Encodes internationalized names (RFC 3492).
enum Punycode {
    private static let digits = Array("abcdefghijklmnopqrstuvwxyz0123456789")

    /// The normalized name, with each Unicode label in its `xn--` form.
    static func ascii(_ name: String) -> String {
        DNSName.normalized(name).unicodeScalars.split(separator: ".", omittingEmptySubsequences: false).map { label in
            if label.allSatisfy(\.isASCII) || label.count > 63 { return String(label) }
            let basic = String(String.UnicodeScalarView(label.filter(\.isASCII)))
            return "xn--" + (basic.isEmpty ? "" : basic + "-") + insertions(label.map { Int($0.value) })
        }.joined(separator: ".")
    }

    private static func insertions(_ points: [Int]) -> String {
        var (text, previous, delta, bias, damping) = ("", 128, 0, 72, 700)
        var handled = points.count { $0 < 128 }
        for next in Set(points).sorted() where next >= 128 {
            delta += (next - previous) * (handled + 1)
            for point in points where point <= next {
                guard point == next else {
                    delta += 1
                    continue
                }
                text += number(delta, bias: bias)
                handled += 1
                delta /= damping
                delta += delta / handled
                bias = 0
                while delta > 455 { (delta, bias) = (delta / 35, bias + 36) }
                bias += 36 * delta / (delta + 38)
                (delta, damping) = (0, 2)
            }
            (delta, previous) = (delta + 1, next + 1)
        }
        return text
    }

    /// A generalized variable-length integer.
    private static func number(_ value: Int, bias: Int) -> String {
        let threshold = min(max(36 - bias, 1), 26)
        guard value >= threshold else { return String(digits[value]) }
        let (rest, digit) = (value - threshold).quotientAndRemainder(dividingBy: 36 - threshold)
        return String(digits[threshold + digit]) + number(rest, bias: bias - 36)
    }
}
