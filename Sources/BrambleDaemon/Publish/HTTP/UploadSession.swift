internal import Archives
internal import ClusterState
internal import ControlAPI
internal import Glibc
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// One HTTP upload, from the first byte of its body to the response. Runs on its own thread.
struct UploadSession {
    let request: UploadRequest
    let endpoint: UploadEndpoint
    let token: UploadToken
    let body: UploadBody
    let service: UploadService
    let store: ObjectStore
    let publish: PublishHandler
    let logger: Logger

    /// The reason why an upload ended early.
    private enum Failure: Error {
        /// The client has disconnected, or the daemon is shutting down.
        case stopped
        /// The response to send, and the error to pass to the store when the import is abandoned.
        case rejected(UploadResponse, ImportError?)
    }

    private static let sourceName = "the upload"
    /// The limit on data after the end of an archive. tar pads its last block with zeros.
    private static let maxTrailingBytes = 64 << 20

    func run() {
        let shouldContinue: @Sendable () -> Bool = { [body, service] in body.isAwaitingResponse && !service.isStopping }
        var assembler = SiteAssembler(
            of: Self.sourceName, into: store, allowsLosingPages: request.isForced, while: shouldContinue)
        do throws(Failure) {
            let response = try receive(into: &assembler, while: shouldContinue)
            assembler.close()
            body.reply(response)
        } catch {
            switch error {
            case .stopped:
                assembler.abandon(after: nil)
                logger.notice("an upload with the token \(tokenName) broke off before its site was live")
                body.reply(UploadErrorResponses.response(UploadErrorResponses.shuttingDown, to: request))
            case .rejected(let response, let importError):
                assembler.abandon(after: importError)
                reject(response)
            }
        }
    }

    private var tokenName: String { TerminalText.escape(token.name) }

    private func reject(_ response: UploadResponse) {
        let reason = String(decoding: response.body, as: UTF8.self).split(separator: "\n").first ?? ""
        logger.notice("an upload with the token \(tokenName) was refused: \(reason)")
        body.reply(UploadErrorResponses.response(response, to: request))
    }

    /// Reads the request body as the endpoint requires, and returns the response.
    private func receive(
        into assembler: inout SiteAssembler, while shouldContinue: @escaping @Sendable () -> Bool
    ) throws(Failure) -> UploadResponse {
        switch endpoint {
        case .site:
            try receiveArchive(into: &assembler, while: shouldContinue)
            return try publish(&assembler, while: shouldContinue)
        case .files:
            let count = try receiveArchive(into: &assembler, while: shouldContinue)
            do throws(ImportError) { service.retainFiles(try assembler.commitFiles()) } catch {
                throw Self.failure(error)
            }
            return UploadResponse(
                .ok,
                "\(HumanFormat.count(count, "file")) received. They are kept for ten minutes, until you publish the list."
            )
        case .missing, .list:
            let missing = try receiveList(into: &assembler, while: shouldContinue)
            if endpoint == .missing {
                // Keep the files that are already stored until the list is published.
                do throws(ImportError) { service.retainFiles(try assembler.commitFiles()) } catch {
                    throw Self.failure(error)
                }
                return UploadResponse(.ok, missing.lines)
            }
            guard missing.count == 0 else {
                let text =
                    "\(HumanFormat.count(missing.count, "file")) of the list missing here. Send the list to "
                    + "\(UploadRequest.basePath)/missing to see which. \(PublishErrorMessage.nothingPublished)"
                throw .rejected(UploadResponse(.conflict, text), nil)
            }
            return try publish(&assembler, while: shouldContinue)
        }
    }

    /// Imports the archive in the request body, and returns the number of files.
    @discardableResult
    private func receiveArchive(
        into assembler: inout SiteAssembler, while shouldContinue: @escaping @Sendable () -> Bool
    ) throws(Failure) -> Int {
        var files = 0
        do throws(ArchiveError) {
            try ArchiveImporter.read(body.descriptor, into: &assembler, while: shouldContinue) { files = $0 }
        } catch {
            if case .importFailed(let reason) = error { throw Self.failure(reason) }
            // The archive is truncated because the client has disconnected.
            guard shouldContinue() else { throw .stopped }
            throw .rejected(UploadErrorResponses.response(error), nil)
        }
        try discardRemainingBody(while: shouldContinue)
        return files
    }

    /// Imports the file list in the request body, and returns the files that the store lacks.
    private func receiveList(
        into assembler: inout SiteAssembler, while shouldContinue: @escaping @Sendable () -> Bool
    ) throws(Failure) -> FileListImporter.MissingFiles {
        let missing: FileListImporter.MissingFiles
        do throws(FileListImporter.Failure) {
            missing = try FileListImporter.read(body.descriptor, into: &assembler, while: shouldContinue)
        } catch {
            if case .importFailed(let reason) = error { throw Self.failure(reason) }
            guard shouldContinue() else { throw .stopped }
            throw .rejected(UploadErrorResponses.response(error), nil)
        }
        try discardRemainingBody(while: shouldContinue)
        return missing
    }

    /// Reads and discards the rest of the body. An archive can end before its request does, and only complete requests
    /// are accepted.
    private func discardRemainingBody(while shouldContinue: () -> Bool) throws(Failure) {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        var remaining = Self.maxTrailingBytes
        while shouldContinue() {
            var pollDescriptor = pollfd(fd: body.descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&pollDescriptor, 1, 250) > 0 else { continue }
            let count = read(body.descriptor, &buffer, buffer.count)
            if count < 0 {
                let code = errno
                if code == EINTR || code == EAGAIN { continue }
                throw .rejected(UploadErrorResponses.response(ArchiveError.unreadable(code: code)), nil)
            }
            remaining -= count
            guard remaining > 0 else {
                throw .rejected(
                    UploadResponse(
                        .unprocessable,
                        "Something else follows after the archive. \(PublishErrorMessage.nothingPublished)"),
                    nil)
            }
            if count == 0 { break }
        }
        guard shouldContinue(), body.isComplete else { throw .stopped }
    }

    private func publish(
        _ assembler: inout SiteAssembler, while shouldContinue: @escaping @Sendable () -> Bool
    ) throws(Failure) -> UploadResponse {
        let site: ImportedSite
        do throws(ImportError) { site = try assembler.finish() } catch { throw Self.failure(error) }
        guard service.isValid(token) else {
            throw .rejected(
                UploadResponse(
                    .unauthorized, "This token was revoked meanwhile. \(PublishErrorMessage.nothingPublished)"), nil)
        }
        let options = PublishOptions(
            isForced: request.isForced, origin: "upload with the token \(token.name)",
            site: request.site.flatMap { HostName($0) })
        var report = PublishReport(publish(site, options) { _ in shouldContinue() }, of: site)
        guard let reason = report.outcome.rejectionReason else { return makeResponse(.ok, report, report.text) }
        guard shouldContinue() else { throw .stopped }
        let text = UploadErrorResponses.message(reason)
        logger.notice("an upload with the token \(tokenName) was refused: \(text)")
        report.outcome.rejectionReason = text
        return makeResponse(UploadErrorResponses.outcome(of: report.outcome.fault), report, [text])
    }

    private func makeResponse(_ outcome: UploadResponse.Outcome, _ report: PublishReport, _ lines: [String])
        -> UploadResponse
    {
        guard request.wantsJSON, let text = try? JSONCoding.string(PublishReportJSON(report: report)) else {
            return UploadResponse(outcome, lines.joined(separator: "\n"))
        }
        return UploadResponse(outcome, Array((text + "\n").utf8), isJSON: true)
    }

    private static func failure(_ error: ImportError) -> Failure {
        error == .cancelled ? .stopped : .rejected(UploadErrorResponses.response(error), error)
    }
}
