/// Takes the bundle of an update, which doesn't fit into a request.
public protocol BundleReceiver: Sendable {
    /// Stores a bundle, and returns its SHA-256 for an `UpdateRequest`. A refusal is an ``APIError``.
    func receive(body: Upload.BodyReader) async throws -> String
}
