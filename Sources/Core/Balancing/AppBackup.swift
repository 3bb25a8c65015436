public import Wire

/// Where an app's requests go when no upstream in the cluster is available.
public enum AppBackup: Hashable, Sendable, CustomStringConvertible {
    /// A web server outside the cluster.
    case server(WebOrigin)
    /// The same app in the linked home with this name.
    case home(String)

    /// The server's URL or the home's name, as in the settings.
    public var description: String {
        switch self {
        case .server(let origin): origin.description
        case .home(let name): name
        }
    }

    /// Describes a problem of this backup to the user.
    public func message(for problem: UpstreamProblem) -> String {
        switch (self, problem) {
        case (.server(let origin), _): problem.message(port: origin.port)
        case (.home, .connectionRefused): "the app doesn't answer in that home, or has other settings there"
        case (.home, .timedOut): problem.message(port: 0)
        case (.home, _): "there is no link to that home"
        }
    }
}
