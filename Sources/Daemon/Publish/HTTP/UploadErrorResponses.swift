internal import Archives
internal import ClusterState
internal import ControlAPI
internal import HTTPCore
internal import LinuxPlatform
internal import Releases
internal import WebServer

/// Builds the HTTP responses for failed uploads: a status code, and the message that `bramble publish` would print.
enum UploadErrorResponses {
    static func response(_ error: ArchiveError) -> UploadResponse {
        switch error {
        case .importFailed(let reason): response(reason)
        case .unreadable: UploadResponse(.failed, message(PublishErrorMessage.text(error)))
        default: UploadResponse(.unprocessable, message(PublishErrorMessage.text(error)))
        }
    }

    static func response(_ error: ImportError) -> UploadResponse {
        let outcome: UploadResponse.Outcome =
            switch error {
            case .store(.noSpace): .insufficientStorage
            case .store: .failed
            case .cancelled: .unavailable
            default: .unprocessable
            }
        return UploadResponse(outcome, message(PublishErrorMessage.text(error)))
    }

    static func response(_ error: FileListImporter.Failure) -> UploadResponse {
        switch error {
        case .importFailed(let reason): response(reason)
        case .empty: UploadResponse(.unprocessable, "The list is empty. \(PublishErrorMessage.nothingPublished)")
        case .unreadable(let code):
            UploadResponse(
                .failed,
                message(
                    "\(SystemError(operation: "read the list", code: code)). \(PublishErrorMessage.nothingPublished)"))
        case .badLine(let number):
            UploadResponse(
                .unprocessable,
                "Line \(number) isn't one that sha256sum prints, or it's cut off. Make the list like this: find . -type f -print0 | "
                    + "xargs -0 sha256sum. \(PublishErrorMessage.nothingPublished)")
        }
    }

    /// The response to a valid token that may not publish this site.
    static func outOfScope(_ scope: TokenScope) -> UploadResponse {
        let advice =
            switch scope {
            case .site(let host?): "This token can only publish the site of \(host), at /.bramble/api/sites/\(host)."
            case .site(nil): "This token can only publish the main site, at \(UploadRequest.basePath)."
            case .app(let name): "This token can only publish the app \(name), at \(UploadRequest.appPrefix)\(name)."
            case .sites: "This token can only publish sites. For an app, make one with `--scope app:NAME`."
            case .read, .admin: "This token only works in the dashboard's API, from your own network."
            }
        return UploadResponse(.forbidden, "\(advice) \(PublishErrorMessage.nothingPublished)")
    }

    /// Returns why a valid token can't publish this app's program; nil if it can.
    static func refusal(ofApp name: String, scope: TokenScope, among apps: [AppStatus]) -> UploadResponse? {
        guard scope == .app(name) else { return outOfScope(scope) }
        guard let app = apps.first(where: { $0.name == name }) else {
            let text = "The settings have no app with this name. Add it there first."
            return UploadResponse(.notFound, "\(text) \(PublishErrorMessage.nothingPublished)")
        }
        return app.portConflict(among: apps).map { UploadResponse(.conflict, message($0)) }
    }

    /// The response status for a site that was received completely, but not published.
    static func outcome(of fault: PublishOutcome.Fault?) -> UploadResponse.Outcome {
        switch fault {
        case .noSpace: .insufficientStorage
        case .storage: .failed
        case nil: .conflict
        }
    }

    /// Adapts a command-line message for HTTP: capitalizes it, and replaces `--force` with the query parameter.
    static func message(_ reason: String) -> String {
        let sentence = reason.prefix(1).uppercased() + reason.dropFirst()
        return sentence.replacing("use --force", with: "add ?force to the URL")
    }

    /// Converts an error response to the JSON format of `bramble publish --json`, if the client has asked for JSON.
    static func response(_ rejection: UploadResponse, to request: UploadRequest) -> UploadResponse {
        let text = String(decoding: rejection.body, as: UTF8.self).split(separator: "\n").joined(separator: " ")
        guard request.wantsJSON, !rejection.isJSON,
            let report = try? JSONCoding.string(PublishReportJSON(report: PublishReport(outcome: .rejected(text))))
        else { return rejection }
        return UploadResponse(
            rejection.outcome, Array((report + "\n").utf8), isJSON: true, retryAfter: rejection.retryAfter)
    }

    /// The response to an upload over a connection that may be unencrypted. It does not reveal whether the token is
    /// valid.
    static func insecureConnection(_ request: UploadRequest) -> UploadResponse {
        let advice =
            request.client.cameThroughProxy
            ? "This came through a proxy, and the server doesn't know whether it was encrypted on the way there. Use an address that "
                + "begins with https://. If it's your server, also name the proxy with `bramble config set http.trusted_proxies`. "
                + "A [[tunnel]] must lead to its own port, which `bramble tunnel list` shows, and one with a command needs trusted_headers."
            : "From here, you can only publish over HTTPS. Use an address that begins with https://."
        let warning =
            request.token == nil || request.client.isSecure
            ? "" : " Others may have read the token that you sent: if it was a valid one, revoke it, and make another."
        return UploadResponse(.forbidden, advice + warning)
    }

    static let shuttingDown = UploadResponse(
        .unavailable, "This node is stopping. Send your site again, to the floating address or to another node.",
        retryAfter: 5)
}
