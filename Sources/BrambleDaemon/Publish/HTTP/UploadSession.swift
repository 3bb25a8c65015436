internal import Archives
internal import ControlAPI
internal import Glibc
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// One upload, from its first byte to the answer. On a thread of its own.
struct UploadVisit {
    let offer: UploadOffer
    let place: UploadPlace
    let token: UploadToken
    let body: UploadBody
    let desk: UploadDesk
    let store: ObjectStore
    let publish: Publish
    let logger: Logger

    /// Why an upload ends early.
    private enum Failure: Error {
        /// The client is gone, or this node is ending.
        case stopped
        /// With what is known of the fault, for the store.
        case refused(UploadAnswer, ImportError?)
    }

    private static let name = "the upload"
    /// What may follow the end of an archive. tar fills its last block with zeros.
    private static let mostPadding = 64 << 20

    func run() {
        let isWanted: @Sendable () -> Bool = { [body, desk] in body.isWanted && !desk.isEnding }
        var assembly = SiteAssembly(of: Self.name, into: store, mayLosePages: offer.isForced, while: isWanted)
        do throws(Failure) {
            let answer = try receive(into: &assembly, while: isWanted)
            assembly.end()
            body.answer(answer)
        } catch {
            switch error {
            case .stopped:
                assembly.abandon(after: nil)
                logger.notice("an upload with the token \(name) broke off before its site was live")
                body.answer(UploadRefusal.answer(UploadRefusal.stopping, to: offer))
            case .refused(let answer, let fault):
                assembly.abandon(after: fault)
                refuse(answer)
            }
        }
    }

    private var name: String { VisibleText.of(token.name) }

    private func refuse(_ answer: UploadAnswer) {
        let reason = String(decoding: answer.content, as: UTF8.self).split(separator: "\n").first ?? ""
        logger.notice("an upload with the token \(name) was refused: \(reason)")
        body.answer(UploadRefusal.answer(answer, to: offer))
    }

    private func receive(
        into assembly: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool
    ) throws(Failure) -> UploadAnswer {
        switch place {
        case .site:
            try receiveArchive(into: &assembly, while: isWanted)
            return try publish(&assembly, while: isWanted)
        case .files:
            let count = try receiveArchive(into: &assembly, while: isWanted)
            do throws(ImportError) { desk.keep(try assembly.keepFiles()) } catch { throw Self.failure(error) }
            return UploadAnswer(
                .done,
                "\(PlainNumbers.count(count, "file")) received. They are kept for ten minutes, until you publish the list."
            )
        case .missing, .list:
            let missing = try receiveList(into: &assembly, while: isWanted)
            if place == .missing {
                // What is here already must not go before the list comes.
                do throws(ImportError) { desk.keep(try assembly.keepFiles()) } catch { throw Self.failure(error) }
                return UploadAnswer(.done, missing.lines)
            }
            guard missing.count == 0 else {
                let text =
                    "\(PlainNumbers.count(missing.count, "file")) of the list missing here. Send the list to "
                    + "\(UploadOffer.beginning)/missing to see which. \(PublishRefusal.unaffected)"
                throw .refused(UploadAnswer(.conflict, text), nil)
            }
            return try publish(&assembly, while: isWanted)
        }
    }

    /// Returns the number of files.
    @discardableResult
    private func receiveArchive(
        into assembly: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool
    ) throws(Failure) -> Int {
        var files = 0
        do throws(ArchiveError) {
            try ArchiveImport.read(body.descriptor, into: &assembly, while: isWanted) { files = $0 }
        } catch {
            if case .refused(let reason) = error { throw Self.failure(reason) }
            // What came breaks off because the client did.
            guard isWanted() else { throw .stopped }
            throw .refused(UploadRefusal.answer(error), nil)
        }
        try receiveRest(while: isWanted)
        return files
    }

    private func receiveList(
        into assembly: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool
    ) throws(Failure) -> FileListImport.Missing {
        let missing: FileListImport.Missing
        do throws(FileListImport.Failure) {
            missing = try FileListImport.read(body.descriptor, into: &assembly, while: isWanted)
        } catch {
            if case .refused(let reason) = error { throw Self.failure(reason) }
            guard isWanted() else { throw .stopped }
            throw .refused(UploadRefusal.answer(error), nil)
        }
        try receiveRest(while: isWanted)
        return missing
    }

    /// An archive may be whole before its upload is: only what has come as a whole is taken.
    private func receiveRest(while isWanted: () -> Bool) throws(Failure) {
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        var left = Self.mostPadding
        while isWanted() {
            var watched = pollfd(fd: body.descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&watched, 1, 250) > 0 else { continue }
            let count = read(body.descriptor, &piece, piece.count)
            left -= max(0, count)
            guard left > 0 else {
                throw .refused(
                    UploadAnswer(.unusable, "Something else follows after the archive. \(PublishRefusal.unaffected)"),
                    nil)
            }
            if count == 0 { break }
        }
        guard isWanted(), body.isComplete else { throw .stopped }
    }

    private func publish(
        _ assembly: inout SiteAssembly, while isWanted: @escaping @Sendable () -> Bool
    ) throws(Failure) -> UploadAnswer {
        let site: ImportedSite
        do throws(ImportError) { site = try assembly.finish() } catch { throw Self.failure(error) }
        guard desk.isValid(token) else {
            throw .refused(
                UploadAnswer(.unauthorized, "This token was revoked meanwhile. \(PublishRefusal.unaffected)"), nil)
        }
        let wish = PublishWish(
            isForced: offer.isForced, origin: "upload with the token \(token.name)",
            site: offer.site.flatMap { HostName($0) })
        var report = PublishReport(publish(site, wish) { _ in isWanted() }, of: site)
        guard let refusal = report.outcome.refusal else { return answer(.done, report, report.text) }
        guard isWanted() else { throw .stopped }
        let text = UploadRefusal.text(refusal)
        logger.notice("an upload with the token \(name) was refused: \(text)")
        report.outcome.refusal = text
        return answer(UploadRefusal.outcome(of: report.outcome.fault), report, [text])
    }

    private func answer(_ outcome: UploadAnswer.Outcome, _ report: PublishReport, _ lines: [String]) -> UploadAnswer {
        guard offer.wantsJSON, let text = try? JSONText.text(report) else {
            return UploadAnswer(outcome, lines.joined(separator: "\n"))
        }
        return UploadAnswer(outcome, Array((text + "\n").utf8), isJSON: true)
    }

    private static func failure(_ error: ImportError) -> Failure {
        error == .stopped ? .stopped : .refused(UploadRefusal.answer(error), error)
    }
}
