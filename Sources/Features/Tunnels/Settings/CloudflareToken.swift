internal import FoundationEssentials
internal import Wire

/// The token of a Cloudflare tunnel: a JSON object in Base64, with the account, the tunnel's ID and its secret.
enum CloudflareToken {
    private struct Content: Decodable {
        let account: String
        let tunnel: UUID
        let secret: Data

        enum CodingKeys: String, CodingKey {
            case account = "a"
            case tunnel = "t"
            case secret = "s"
        }
    }

    /// Returns the token in `text`, which may also be one of the commands that Cloudflare's dashboard shows.
    static func find(in text: String) -> String? {
        let words = text.foldingBlanks.split { $0.isWhitespace || "\"'".contains($0) }
        // A token can only end in `=`, so anything before its start is an option or a variable.
        return words.lazy.compactMap { word in word.firstRange(of: "eyJ").map { String(word[$0.lowerBound...]) } }
            .first(where: isValid)
    }

    /// Whether cloudflared can parse `token`.
    static func isValid(_ token: String) -> Bool {
        guard token.utf8.count <= TunnelSettings.maxTokenSize, let json = Data(base64Encoded: token),
            let content = try? JSONDecoder().decode(Content.self, from: json)
        else { return false }
        return !content.account.isEmpty && !content.secret.isEmpty
    }
}
