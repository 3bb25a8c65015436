/// Makes text from another server safe for a log or a terminal.
public enum RemoteText {
    private static let maxLength = 300

    /// `text` as at most 300 characters of printable ASCII, without any of `secrets`, which a server may echo.
    public static func sanitized(_ text: String, hiding secrets: [String] = []) -> String {
        var bytes = Array(text.utf8)
        for secret in secrets.flatMap({ [$0, URLEncoding.encode($0)] }) where !secret.isEmpty {
            bytes.replace(Array(secret.utf8), with: Array("(secret)".utf8))
        }
        let printable = bytes.prefix(maxLength).map { (0x20..<0x7F).contains($0) ? $0 : $0 < 0x20 ? 0x20 : 0x3F }
        return String(decoding: printable, as: UTF8.self) + (bytes.count > maxLength ? "..." : "")
    }
}
