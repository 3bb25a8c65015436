/// A host and a path prefix, such as `shop.example.org/api`.
public struct HostPath: Hashable, Sendable, CustomStringConvertible {
    /// The host.
    public let host: HostName
    /// The percent-decoded path, without a trailing slash. `/` covers the whole host.
    public let path: String

    /// Creates a host path from its parts.
    public init(host: HostName, path: String) { (self.host, self.path) = (host, path) }

    /// The host followed by the path, as written in the settings.
    public var description: String { "\(host)\(path)" }
}
