internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Wire

/// Tells the other homes about this home's certificate, answers their requests, and warns about theirs.
struct HomeCertificateMonitor: Job {
    private let context: any FeatureContext
    private let manager: CertificateManager

    private static let pollInterval = Duration.seconds(1)
    /// The delay before a report is sent again to a home that didn't take it.
    private static let retryDelay = Duration.seconds(60)
    /// The backoff that remains after a failed validation when a link comes up. It allows four failures an hour.
    private static let backoffAfterLinking: Int64 = 900

    /// Creates the monitor, and registers its handlers.
    init(_ context: any FeatureContext, manager: CertificateManager) {
        (self.context, self.manager) = (context, manager)
        context.links.onRequest(.certificate) { [self] in await respond(to: $1, from: $0) }
        context.links.whileLinked { [self] home in
            shortenBackoff()
            await sendReports(to: home)
        }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard let homes = context.homes.linked, !homes.own.isRemoved, !homes.others.isEmpty else { return [] }
        return Self.conditions(of: homes.others, in: view.node?.records ?? SharedRecords(), own: ownReport)
    }

    /// Warns about the homes whose last report is worse than this home's.
    static func conditions(of homes: [Home], in records: SharedRecords, own: HomeCertificate) -> [Condition] {
        let time = ACMEWorker.unixTime
        return homes.compactMap {
            records[HomeCertificate.key(for: $0.id)]?.warning(about: $0.name, own: own, at: time)
        }
        .map { Condition(.homeCertificate, message: $0) }
    }

    private var ownReport: HomeCertificate {
        let status = CertificateStatus(context, manager.installed)
        guard let report = try? status.report(context.node.records), report.source != .cluster else {
            return HomeCertificate(isConfigured: false)
        }
        return HomeCertificate(
            isConfigured: true, isOrdering: report.isRenewing && report.lastError == nil, expires: report.expires,
            problem: status.installed.problem ?? "")
    }

    /// Sends the report at first and after each change, until the link ends.
    private func sendReports(to home: Home) async {
        var sent: HomeCertificate?
        while await sleepUnlessCancelled(Self.pollInterval) {
            let report = ownReport
            guard report != sent else { continue }
            let request = CertificateRequest.report(report).encoded
            if (try? await context.links.request(.certificate, request, to: home.id)) != nil {
                sent = report
            } else {
                _ = await sleepUnlessCancelled(Self.retryDelay)
            }
        }
    }

    private func respond(to body: [UInt8], from home: Home) async -> [UInt8] {
        switch try? CertificateRequest(decoding: body) {
        case .report(let report):
            context.changes.post { $0.write(report, to: HomeCertificate.key(for: home.id)) }
            return CertificateRequest.response([])
        case .relay(let challenges, let origin, let forwardTo):
            let relay = ChallengeRelay(context: context)
            return CertificateRequest.response(
                await relay.accept(challenges, of: origin, from: home, forwardTo: forwardTo))
        case nil: return CertificateRequest.response([])
        }
    }

    /// Brings the next attempt forward if the last one may have failed for lack of a link.
    private func shortenBackoff() {
        guard let history = context.node.records.issuance.history, let failure = history.failure,
            [.validationFailed, .homeUnreachable].contains(failure.reason)
        else { return }
        let retryAt = min(failure.retryAt, failure.time + Self.backoffAfterLinking)
        context.changes.post { $0.updateIssuanceHistory(for: history.spec) { $0.failure?.retryAt = retryAt } }
    }
}
