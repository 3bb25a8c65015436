public import HTTPCore
internal import NIOCore

/// The head of a request to a webhook. The node decides on it before any of the body is read.
public struct WebhookRequest: Hashable, Sendable {
    /// The prefix of a webhook's path, which its name follows.
    static let pathPrefix = "/.bramble/hook/"

    /// The webhook's name, as the client wrote it.
    public let name: String
    /// The client that sends the request.
    public let client: ClientInfo
    /// The headers that authenticate a sender, and `content-type`, by their names in lower case.
    public private(set) var headers: [String: String] = [:]
    /// The size of the body in bytes; nil if it isn't declared.
    public private(set) var contentLength: UInt64?

    /// Parses a request head; nil if the path isn't that of a webhook.
    init?(_ head: RequestHead, in bytes: Span<UInt8>, from client: ClientInfo) {
        guard head.targetForm == .path, case .path(let path) = DecodedPath(head.path, of: bytes),
            path.hasPrefix(Self.pathPrefix)
        else { return nil }
        (name, self.client) = (String(path.dropFirst(Self.pathPrefix.count)), client)
        if case .length(let count) = head.body { contentLength = count }
        let lookup = HeaderLookup(head)
        let names: [StaticString] = [
            "content-type", "authorization", "x-hub-signature-256", "x-gitea-signature", "x-forgejo-signature",
            "x-gitlab-token", "webhook-id", "webhook-timestamp", "webhook-signature",
        ]
        for name in names {
            if let value = lookup.value(of: name, in: bytes) { headers[name.description] = bytes.text(value) }
        }
    }
}
