internal import Settings
public import Wire

/// Validates the arguments that several operations have.
package enum RequestArgument {
    /// The maximum length in bytes of a node, app, release or address argument.
    package static let maxLength = 64

    package static func check(node: String?) throws(Refusal) {
        try check(node, "write the node's name, its ID, or the first digits of its ID; `bramble status` lists them")
    }

    package static func check(app: String) throws(Refusal) {
        try check(app, "write the app's name; `bramble status` lists them")
    }

    static func check(release: String?) throws(Refusal) {
        try check(release, "write the release's number or the first digits of its ID; `bramble releases` lists them")
    }

    /// Returns the fingerprint in lower case.
    static func fingerprint(_ text: String?) throws(Refusal) -> String {
        guard let text, text.utf8.count == PairingPublicKey.fingerprintLength,
            text.allSatisfy({ $0.isHexDigit || $0 == "-" })
        else { throw Refusal("the \"fingerprint\" must be complete: five groups of four hexadecimal digits") }
        return text.lowercased()
    }

    static func host(_ name: String) throws(Refusal) -> HostName {
        guard let host = HostName(Pasted.host(name.trimmed)) else {
            throw Refusal("the \"site\" must be the name of a host, such as blog.example.org")
        }
        return host
    }

    private static func check(_ text: String?, _ advice: String) throws(Refusal) {
        if let text, !(1...maxLength).contains(text.utf8.count) { throw Refusal(advice) }
    }
}

extension HostName: Codable {
    /// Decodes the `site` of a request, which may be the site's URL.
    public init(from decoder: any Decoder) throws { self = try RequestArgument.host(String(from: decoder)) }

    /// Encodes the name as a string.
    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
