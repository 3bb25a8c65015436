internal import HomeRecords
internal import Wire

/// Converts names and addresses as people type or paste them to the form that is stored.
///
/// Valid text stays as it is. So does text that can't be converted, for the caller's validation to report.
public enum Pasted {
    private static let transliterations = [
        ("äæ", "ae"), ("öœ", "oe"), ("ü", "ue"), ("ß", "ss"), ("àáâãåăą", "a"), ("çćč", "c"), ("ď", "d"),
        ("èéêëęě", "e"), ("ğ", "g"), ("ìíîïı", "i"), ("ł", "l"), ("ñńň", "n"), ("òóôõøő", "o"), ("ř", "r"),
        ("śşšș", "s"), ("ťț", "t"), ("ùúûůű", "u"), ("ýÿ", "y"), ("źżž", "z"), ("'’", ""), ("-–_.,&!()", " "),
    ]

    /// Returns `my-blog` for `My Blog`. A URL or a path isn't converted, because it may be a misplaced secret.
    public static func name(_ text: String) -> String {
        let isSlug = { (text: String) in
            text.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
        }
        let lowered = text.trimmed.lowercased()
        if isSlug(lowered) { return lowered }
        let plain = lowered.map { letter in transliterations.first { $0.0.contains(letter) }?.1 ?? String(letter) }
        let slug = plain.joined().split { $0.isWhitespace && !$0.isNewline }.joined(separator: "-")
        return isSlug(slug) && !slug.isEmpty ? slug : text
    }

    /// Returns `blog.example.org` for `https://blog.example.org/`. A URL with a path means less than the whole host, and
    /// isn't converted.
    public static func host(_ text: String) -> String {
        PastedURL(text)?.segments.isEmpty == true ? domain(text) : text
    }

    /// Returns `https://ntfy.sh/topic` for `ntfy.sh/topic`.
    public static func url(_ text: String) -> String {
        guard !URLText.isValid(text), let url = PastedURL(text) else { return text }
        return "\(url.root)\(url.path)\(url.query)"
    }

    /// Returns a token's scope with its site or its app converted.
    public static func scope(_ text: String) -> String {
        if text.hasPrefix("site:") { return "site:" + host(text.dropFirst(5).trimmed) }
        return text.hasPrefix("app:") ? "app:" + name(String(text.dropFirst(4))) : text
    }

    /// Returns the host of any URL.
    package static func domain(_ text: String) -> String {
        guard text.contains("/") else { return Punycode.host(text) }
        guard let url = PastedURL(text), url.userInfo == nil else { return text }
        return url.origin.host
    }

    /// Returns the host and the path of a URL.
    static func route(_ text: String) -> String {
        guard text.contains("://") || text.contains("/") && !text.prefix(while: { $0 != "/" }).allSatisfy(\.isASCII),
            HostName(text.prefix { $0 != "/" }) == nil, let url = PastedURL(text),
            url.userInfo == nil
        else { return text }
        return url.origin.host + "/" + url.segments.joined(separator: "/")
    }

    /// Returns `blog` for `http://blog.local/`.
    static func mdnsLabel(_ text: String) -> String {
        let host = (text.contains("/") ? host(text) : text).lowercased()
        let label = String(host.dropLast(host.hasSuffix(".local") ? 6 : 0))
        return label.contains(".") || label.isEmpty ? text : name(label)
    }
}
