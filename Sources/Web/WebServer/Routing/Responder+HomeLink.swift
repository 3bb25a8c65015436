internal import HTTPCore
internal import ReverseProxy

extension Responder {
    /// Returns a placeholder with the proxy target for `/.bramble/link`, or 404 if no other home has a reason to connect.
    /// Nil for other paths.
    func homeLinkResponse(at path: String) -> Response? {
        guard path.utf8.dropFirst().elementsEqual(HomeLinkRoute.name.utf8) else { return nil }
        guard let app = apps.homeLinkApp else {
            return BuiltInPages.response(.notFound, "This page doesn't exist.", node: nodeName) {
                $0.add("Cache-Control", "no-store")
            }
        }
        var response = Response(ResponseHead(.ok))
        response.proxyTarget = ProxyTarget(app: app)
        return response
    }
}
