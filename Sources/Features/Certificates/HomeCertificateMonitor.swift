internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Homes
internal import NodeCore
internal import Settings

/// Tells the other homes about this home's certificate, answers their requests, and warns about theirs.
struct HomeCertificateMonitor: Sendable {
    private let writer: RecordWriter

    private static let pollInterval = Duration.seconds(1)
    /// The delay before a report is sent again to a home that didn't take it.
    private static let retryDelay = Duration.seconds(60)
    /// The backoff that remains after a failed validation when a link comes up. It allows four failures an hour.
    private static let backoffAfterLinking: Int64 = 900

    /// Creates the monitor, and registers its handlers.
    init(writer: RecordWriter) {
        self.writer = writer
        writer.daemonState.homeLinks.onRequest(.certificate) { [self] in await respond(to: $1, from: $0) }
        writer.daemonState.homeLinks.onSession { [self] home, _ in
            shortenBackoff()
            await sendReports(to: home)
        }
    }

    /// Keeps the warnings current until the task is cancelled. It has no timer while there is no other home.
    func run() async {
        await writer.daemonState.homeLinks.stored.run(forEach: { $0.linked?.others.isEmpty == false ? true : nil }) {
            _ in
            repeat { publish(warnings) } while await sleepUnlessCancelled(Self.pollInterval)
            publish([])
        }
    }

    private var warnings: [String] {
        let (own, records, time) = (ownReport, writer.records, ACMEWorker.unixTime)
        return (writer.daemonState.homeLinks.homes?.others ?? []).compactMap {
            records[HomeCertificate.key(for: $0.id)]?.warning(about: $0.name, own: own, at: time)
        }
    }

    private func publish(_ warnings: [String]) {
        guard writer.daemonState.snapshot.homeCertificateWarnings != warnings else { return }
        writer.daemonState.update { $0.homeCertificateWarnings = warnings }
    }

    private var ownReport: HomeCertificate {
        let snapshot = writer.daemonState.snapshot
        guard let report = GetCertificate.output(of: CertificateCommandHandler(snapshot).statusReply),
            report.source != .cluster
        else {
            return HomeCertificate(isConfigured: false)
        }
        return HomeCertificate(
            isConfigured: true, isOrdering: report.isRenewing && report.lastError == nil, expires: report.expires,
            problem: snapshot.certificateProblem ?? "")
    }

    /// Sends the report at first and after each change, until the link ends.
    private func sendReports(to home: Home) async {
        var sent: HomeCertificate?
        while await sleepUnlessCancelled(Self.pollInterval) {
            let report = ownReport
            guard report != sent else { continue }
            let request = CertificateRequest.report(report).encoded
            if (try? await writer.daemonState.homeLinks.request(.certificate, request, to: home.id)) != nil {
                sent = report
            } else {
                _ = await sleepUnlessCancelled(Self.retryDelay)
            }
        }
    }

    private func respond(to body: [UInt8], from home: Home) async -> [UInt8] {
        switch try? CertificateRequest(decoding: body) {
        case .report(let report):
            writer.mailbox.post(.updateRecords { $0.write(report, to: HomeCertificate.key(for: home.id)) })
            return CertificateRequest.response([])
        case .relay(let challenges, let origin, let forwardTo):
            let relay = ChallengeRelay(writer: writer)
            return CertificateRequest.response(
                await relay.accept(challenges, of: origin, from: home, forwardTo: forwardTo))
        case nil: return CertificateRequest.response([])
        }
    }

    /// Brings the next attempt forward if the last one may have failed for lack of a link.
    private func shortenBackoff() {
        guard let history = writer.records.issuance.history, let failure = history.failure,
            [.validationFailed, .homeUnreachable].contains(failure.reason)
        else { return }
        let retryAt = min(failure.retryAt, failure.time + Self.backoffAfterLinking)
        writer.mailbox.post(
            .updateRecords { $0.updateIssuanceHistory(for: history.spec) { $0.failure?.retryAt = retryAt } })
    }
}
