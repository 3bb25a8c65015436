/// Gets the program of a tunnel's connector.
public protocol ConnectorInstaller: Sendable {
    /// Downloads cloudflared from Cloudflare's latest release or from the folder `mirror`, and gives it to all nodes.
    func installCloudflared(for tunnel: String, from mirror: String?) async throws(APIError)
}
