internal import ClusterState
internal import ControlAPI
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// An upload with a token below `/.bramble/api`: runs its session, and responds with text or JSON.
struct TokenUpload: Sendable {
    let request: UploadRequest
    let endpoint: UploadEndpoint
    let token: UploadToken
    let body: UploadBody
    let service: UploadService
    let logger: Logger

    /// Blocks until the upload has its response.
    func run() {
        guard let part = request.part else { return process(body) }
        do throws(UploadSession.Failure) {
            let whole = try service.parts.receive(
                part, from: UploadPartStore.sender(of: request, token: token.name), body: body, in: service.store,
                limit: service.maxUploadSize)
            if let whole { return process(whole) }
            body.reply(UploadResponse(.ok, "Part \(part.number) of \(part.count) received."))
        } catch {
            body.reply(response(to: .failure(error)))
        }
    }

    private func process(_ input: any UploadInput) {
        // The safety checks are about the pages of a site.
        var options = PublishOptions(
            isForced: request.isForced || request.app != nil, origin: "upload with the token \(token.name)",
            site: request.app.flatMap(AppSite.host(of:)) ?? request.site.flatMap { HostName($0) })
        if request.app == nil { options.startPage = request.startPage }
        let session = UploadSession(
            options: options, body: input, isAuthorized: { service.isValid(token) }, service: service)
        body.reply(response(to: request.app == nil ? session.run(endpoint) : session.publishProgram()))
    }

    private var tokenName: String { TerminalText.escape(token.name) }

    private func response(to result: Result<UploadSession.Success, UploadSession.Failure>) -> UploadResponse {
        switch result {
        case .success(.stored(let count)):
            return UploadResponse(
                .ok,
                "\(HumanFormat.count(count, "file")) received. They are kept for ten minutes, until you publish the list."
            )
        case .success(.missing(let lines)): return UploadResponse(.ok, lines)
        case .success(.report(var report)):
            report.offerStartPage { "add ?\($0.queryParameter) to the URL" }
            // They are about the pages of a site.
            if request.app != nil { (report.warnings, report.startPages) = (nil, nil) }
            guard let reason = report.outcome.rejectionReason else {
                return makeResponse(.ok, report, lines(of: report))
            }
            let text = UploadErrorResponses.message(reason)
            logger.notice("an upload with the token \(tokenName) was refused: \(text)")
            report.outcome.rejectionReason = text
            return makeResponse(UploadErrorResponses.outcome(of: report.outcome.fault), report, [text])
        case .failure(.stopped):
            logger.notice("an upload with the token \(tokenName) broke off before its site was live")
            return UploadErrorResponses.response(UploadErrorResponses.shuttingDown, to: request)
        case .failure(.filesMissing(let count)):
            let text =
                "\(HumanFormat.count(count, "file")) of the list missing here. Send the list to "
                + "\(UploadRequest.basePath)/missing to see which. \(PublishErrorMessage.nothingPublished)"
            return reject(UploadResponse(.conflict, text))
        case .failure(.looksPartial), .failure(.startPageInDoubt), .failure(.serverCode), .failure(.unusedPassword):
            return reject(UploadResponse(.conflict, PublishErrorMessage.nothingPublished))
        case .failure(.rejected(let response, _)): return reject(response)
        }
    }

    private func lines(of report: PublishReport) -> [String] {
        guard let app = request.app else { return report.text }
        let release = report.outcome.number.map { "Release \($0)" } ?? "The program"
        if report.outcome.unchanged == true { return ["Nothing has changed: \(release) of \(app) is published."] }
        return ["\(release) of \(app) is published. The nodes change to it one by one, unless it fails its check."]
    }

    private func reject(_ response: UploadResponse) -> UploadResponse {
        let reason = String(decoding: response.body, as: UTF8.self).split(separator: "\n").first ?? ""
        logger.notice("an upload with the token \(tokenName) was refused: \(reason)")
        return UploadErrorResponses.response(response, to: request)
    }

    private func makeResponse(_ outcome: UploadResponse.Outcome, _ report: PublishReport, _ lines: [String])
        -> UploadResponse
    {
        guard request.wantsJSON, let text = try? JSONCoding.string(PublishReportJSON(report: report)) else {
            return UploadResponse(outcome, lines.joined(separator: "\n"))
        }
        return UploadResponse(outcome, Array((text + "\n").utf8), isJSON: true)
    }
}
