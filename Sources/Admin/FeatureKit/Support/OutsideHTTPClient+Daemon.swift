internal import ControlAPI
internal import Glibc
package import Outside

extension OutsideHTTPClient {
    /// The file in `SSL_CERT_FILE`, whose root certificates replace the system's for all outside servers.
    package static var customTrustRoots: String? { getenv("SSL_CERT_FILE").map { String(cString: $0) } }

    /// Creates a client that names this version, and trusts `customTrustRoots` if that is set.
    package static func forDaemon(idleTimeout: Duration? = nil) -> OutsideHTTPClient {
        OutsideHTTPClient(
            userAgent: "bramble/\(Version.current)", trustRootsFile: customTrustRoots, idleTimeout: idleTimeout)
    }
}
