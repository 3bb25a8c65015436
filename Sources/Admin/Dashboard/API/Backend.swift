public import ControlAPI

/// What the routes need from the daemon.
///
/// Whatever a command can do goes through ``control``. An area that needs more, such as a stream of bytes, declares a
/// protocol in this target and adds a property here.
public struct Backend: Sendable {
    /// Executes a request as the control socket does for root.
    public var control: @Sendable (any ControlOperation) async -> ControlReply
    /// The daemon's operations, whose endpoints are routes.
    public var operations: [any ControlOperation.Type] = []
    /// The features' routes that follow from no endpoint.
    package var routes: [Route] = []
    /// The features' pages: by the feature's name, and then by file name.
    public var pages: [String: [String: [UInt8]]] = [:]
    /// Checks bearer tokens.
    public var authenticator: any Authenticator
    /// Takes uploads, and reads the files of releases.
    public var releases: (any ReleaseStore)?
    /// Signs in and out, and sets the passwords.
    public var passwords: PasswordService?
    /// Returns the one URL of the site that pages may request, for a drill.
    public var probeURL: @Sendable () -> String? = { nil }
    /// The events of `GET /api/stream`.
    public var topics: [StreamTopic] = []

    /// Creates a backend without topics.
    public init(
        authenticator: any Authenticator,
        control: @escaping @Sendable (any ControlOperation) async -> ControlReply
    ) {
        (self.authenticator, self.control) = (authenticator, control)
    }
}
