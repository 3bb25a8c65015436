package import Releases
package import Settings
package import Wire

extension Configuration {
    /// Returns the paths of a host at which a visitor without a password gets no file; nil stands for the main site.
    package func pathsWithoutFiles(on host: HostName?, release: ReleaseID? = nil) -> (
        privatePaths: [String], appPaths: [String]
    ) {
        let appPaths = apps.flatMap { app -> [String] in
            (app.path.isEmpty ? [] : [app.path]) + app.allRoutes.filter { $0.host == host }.map(\.path)
        }
        let closed = release.flatMap { closedPaths[$0.prefix] } ?? []
        return ((protect.map(\.path) + closed).sorted(), appPaths)
    }
}
