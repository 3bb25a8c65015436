internal import HTTPCore
internal import HTTPTypes
internal import WebServer

/// Decides whether a request may reach the dashboard at all, before its token is looked at.
struct RequestGuard: Sendable {
    /// Whether a client is in a trusted network, and has asked for a known host name if it has one.
    let isTrusted: @Sendable (ClientInfo) -> Bool

    static let foreignNetwork = APIError(
        status: 403, code: "foreign_network",
        message: "The dashboard opens only in the cluster's own network, and not through a proxy or tunnel. "
            + "The setting http.show_status_to can add other networks.")

    private static let unknownHost = APIError(
        status: 403, code: "unknown_host",
        message: "The dashboard doesn't open under this name, because a page on the Internet could use such a name to "
            + "reach it. Open it by the IP address or the name that ends in .local. If the name is yours, add it to "
            + "the setting http.status_names.")

    private static let crossOrigin = APIError(
        status: 403, code: "cross_origin", message: "Other pages can't use the dashboard's API.")

    /// Checks a request that has arrived over a connection from `connection`, and returns its client.
    func check(_ head: HTTPRequest, from connection: ClientInfo) throws(APIError) -> ClientInfo {
        var client = connection
        if head.hasProxyHeader { client.cameThroughProxy = true }
        guard isTrusted(client) else { throw Self.foreignNetwork }
        // Also over TLS, because people click through the warning about the cluster's own certificate.
        guard let authority = head.authority, !authority.isEmpty else { throw Self.unknownHost }
        client.unverifiedHost = RequestHeaderRules.host(of: authority)
        guard isTrusted(client) else { throw Self.unknownHost }
        // A site on the same host differs only by its port. Browsers send Origin with every script's request to
        // another origin, except a GET whose response the script can't read. Sec-Fetch-Site covers that over TLS.
        let origin = (client.isSecure ? "https://" : "http://") + authority.lowercased()
        guard head.headerFields[values: .origin].allSatisfy({ $0.lowercased() == origin }) else {
            throw Self.crossOrigin
        }
        let isFromOtherPage = ["same-site", "cross-site"].contains(head.header("Sec-Fetch-Site"))
        if isFromOtherPage, head.method != .get || head.header("Sec-Fetch-Mode") != "navigate" {
            throw Self.crossOrigin
        }
        return client
    }
}

extension HTTPRequest {
    var hasProxyHeader: Bool { headerFields.contains { RequestHeaderRules.isProxyHeader($0.name.canonicalName) } }

    /// Returns the first header with this name.
    func header(_ name: String) -> String? { HTTPField.Name(name).flatMap { headerFields[values: $0].first } }
}
