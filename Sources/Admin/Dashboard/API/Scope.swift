public import Wire

/// The right that a route or a stream topic needs.
public enum Scope: String, Hashable, Sendable, CaseIterable {
    /// No token. Only for signing in, the first password and the API's description.
    case `public`
    /// Statistics, without logs, settings or secrets.
    case read
    /// Publishing one site or app. The router takes the ``PublishTarget`` from the path or query parameter `app` or
    /// `site`, so a handler must act on `Call.publishTarget` and never on a name in the body.
    case publish
    /// Everything.
    case admin
}

/// What a request with the scope `publish` acts on.
public enum PublishTarget: Hashable, Sendable {
    /// The site of a host, or the main site for nil.
    case site(HostName?)
    /// The app with this name.
    case app(String)
}
