internal import ControlAPI
internal import Glibc
package import Outside

extension OutsideHTTPClient {
    /// Creates a client that names this version, and trusts the roots in `SSL_CERT_FILE` if that is set.
    package static func forDaemon(idleTimeout: Duration? = nil) -> OutsideHTTPClient {
        OutsideHTTPClient(
            userAgent: "bramble/\(Version.current)",
            trustRootsFile: getenv("SSL_CERT_FILE").map { String(cString: $0) },
            idleTimeout: idleTimeout
        )
    }
}
