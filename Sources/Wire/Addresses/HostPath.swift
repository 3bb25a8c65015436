/// A path of one host, and everything below it: `shop.example.org/api`.
public struct HostPath: Hashable, Sendable, CustomStringConvertible {
    /// The host.
    public let host: HostName
    /// The decoded path, without a slash at the end. `/` is the whole host.
    public let path: String

    /// This path of this host.
    public init(host: HostName, path: String) { (self.host, self.path) = (host, path) }

    /// As the settings have it.
    public var description: String { "\(host)\(path)" }
}
