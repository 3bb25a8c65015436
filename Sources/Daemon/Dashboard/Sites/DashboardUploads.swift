internal import FeatureKit
internal import Releases
internal import ControlAPI
internal import Dashboard
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import WebServer

/// Runs the dashboard's uploads as sessions of `UploadService`, and turns their failures into API errors.
struct DashboardUploads: Sendable {
    let service: UploadService
    let daemonState: DaemonState
    let logger: Logger

    /// The end of a message about a check that can be overridden, in the wording for a command.
    private static let forceAdvice = "use --force"

    func receive(_ upload: Upload, body readBody: Upload.BodyReader) async throws -> Upload.Result {
        guard service.isReady else { throw APIError.unavailable("This node isn't ready. Try again in a few seconds.") }
        guard let pipe = try? ThreadPipe() else { throw APIError.unavailable("This node is busy. Try again.") }
        defer { pipe.cancel() }
        let thread = try start(upload, reading: pipe)
        // The body is read to its end even after a failure, because a browser doesn't see an earlier response.
        try await readBody(Int(clamping: daemonState.snapshot.configuration.http.limits.maxUploadSize)) {
            try await pipe.send($0)
        }
        pipe.finishSending()
        let result = await withTaskCancellationHandler {
            await thread.value()
        } onCancel: {
            pipe.cancel()
        }
        do throws(APIError) { return try Self.convert(result) } catch {
            logger.notice("an \(TerminalText.escape(upload.options.origin)) was refused: \(error.message)")
            throw error
        }
    }

    private func start(_ upload: Upload, reading pipe: ThreadPipe) throws(APIError)
        -> NamedThread<Result<UploadSession.Success, UploadSession.Failure>>
    {
        let isAuthorized: @Sendable () -> Bool = { [service] in
            if case .token(let token) = upload.principal.credential, !service.isValid(token) { return false }
            return upload.authenticator.isValid(upload.principal)
        }
        let session = UploadSession(
            options: upload.options, body: pipe, isAuthorized: isAuthorized, service: service, mode: upload.mode,
            serverCode: upload.serverCode, checksPasswords: upload.checksPasswords)
        do throws(UploadService.Busy) {
            return try service.startThread {
                defer { pipe.closeThreadEnd() }
                return switch upload.kind {
                case .archive: session.run(.site)
                case .missing: session.run(.missing)
                case .files: session.run(.files)
                case .list: session.run(.list)
                case .netlifyRules: session.acceptNetlifyRules()
                case .program: session.publishProgram()
                }
            }
        } catch {
            throw Self.error(error.response)
        }
    }

    private static func convert(_ result: Result<UploadSession.Success, UploadSession.Failure>) throws(APIError)
        -> Upload.Result
    {
        switch result {
        case .success(.stored(let count)): return .stored(files: count)
        case .success(.missing(let lines)): return .missing(lines)
        case .success(.report(var report)):
            report.offerStartPage { "add \($0.queryParameter) to the URL" }
            guard let reason = report.outcome.rejectionReason else { return .published(report) }
            guard !reason.contains(forceAdvice) else {
                let message = reason.replacing(forceAdvice, with: "add force=true to the URL")
                throw looksIncomplete(message, startPages: report.startPages)
            }
            throw error(UploadResponse(UploadErrorResponses.outcome(of: report.outcome.fault), reason))
        case .failure(.looksPartial(let part, let pages)):
            var error = question(about: part)
            error.startPages = pages.isEmpty ? nil : pages
            throw error
        case .failure(.startPageInDoubt(let pages)):
            let found = HumanFormat.list(pages.map(TerminalText.escape), "or")
            throw looksIncomplete(
                "Your start page seems to be \(found), not an index.html at the top level. Nothing is published yet.",
                startPages: pages)
        case .failure(.serverCode(let paths)):
            throw APIError(
                status: 409, code: "server_code",
                message: "Bramble doesn't run server code, so visitors could read it, with any passwords in it: "
                    + "\(TerminalText.escape(ForeignFiles.list(paths))). Nothing is published yet.")
        case .failure(.unusedPassword(let warning)):
            throw APIError(
                status: 409, code: "unused_password",
                message: "\(TerminalText.escape(warning)) Nothing is published yet.")
        case .failure(.stopped): throw error(UploadErrorResponses.shuttingDown)
        case .failure(.filesMissing(let count)):
            throw APIError(
                status: 409, code: "files_missing",
                message: "This node lacks \(HumanFormat.count(count, "file")) of the list. Ask again what is missing. "
                    + PublishErrorMessage.nothingPublished)
        case .failure(.rejected(let response, _)): throw error(response)
        }
    }

    private static func looksIncomplete(_ message: String, startPages: [String]?) -> APIError {
        var error = APIError(status: 409, code: "looks_incomplete", message: message)
        error.startPages = startPages
        return error
    }

    private static func question(about part: PartialUpload?) -> APIError {
        let removed = part.map { part in
            let rest = part.removedCount - part.examples.count
            let names = part.examples.map(TerminalText.escape) + (rest > 0 ? ["\(rest) more"] : [])
            return "\(HumanFormat.count(part.removedCount, "file")): \(HumanFormat.list(names))"
        }
        var error = APIError(
            status: 409, code: "looks_partial",
            message: "Replacing the site would remove \(removed ?? "all its other files"). "
                + (part?.hasOtherHomePage == true ? "Adding it to / changes your start page. " : "")
                + "Nothing is published yet.")
        error.folder = "/" + (part?.folder ?? "")
        return error
    }

    private static func error(_ response: UploadResponse) -> APIError {
        let code =
            switch response.outcome {
            case .unauthorized: "unauthorized"
            case .unprocessable: "invalid_upload"
            case .unavailable: "unavailable"
            case .insufficientStorage: "no_space"
            case .failed: "storage_failed"
            default: "refused"
            }
        return APIError(
            status: Int(response.outcome.rawValue), code: code,
            message: String(decoding: response.body.dropLast(), as: UTF8.self), retryAfter: response.retryAfter)
    }
}
