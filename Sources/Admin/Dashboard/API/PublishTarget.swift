public import Wire

/// What a request with the scope `publish` acts on.
public enum PublishTarget: Hashable, Sendable {
    /// The site of a host, or the main site for nil.
    case site(HostName?)
    /// The app with this name.
    case app(String)
}
