internal import ClusterState
internal import FeatureKit
internal import Glibc
internal import Outside

/// Sends ACME requests over HTTPS.
enum ACMEHTTPTransport {
    private static let timeout = Duration.seconds(60)
    private static let maxResponseSize = 256 << 10

    /// Returns a transport with its own HTTP client.
    static func make() -> ACMETransport {
        let http = OutsideHTTPClient.forDaemon()
        return { (request) async throws(ACMEError) in try await send(request, over: http) }
    }

    private static func send(
        _ request: ACMERequest, over http: any OutsideHTTPTransport
    ) async throws(ACMEError) -> ACMEResponse {
        var message = OutsideHTTPRequest(
            url: request.url, body: request.body, timeout: timeout, maxResponseSize: maxResponseSize)
        if request.body != nil {
            (message.method, message.headers) = ("POST", ["Content-Type": "application/jose+json"])
        }
        do {
            let response = try await http.send(message)
            return ACMEResponse(
                status: response.status, headers: response.headers, body: response.body, now: Int64(time(nil)))
        } catch {
            throw ACMEError(.unreachable, error.description)
        }
    }
}
