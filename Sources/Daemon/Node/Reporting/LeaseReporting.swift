internal import ControlAPI
internal import DHCP
internal import FeatureKit
internal import NodeCore
internal import Settings
internal import Wire

/// Builds the status and metrics of the DHCP lease.
enum LeaseReporting {
    /// Returns the lease section of the status report; nil if DHCP isn't used.
    static func report(_ node: NodeSnapshot, _ names: [NodeID: String], at now: Instant) -> LeaseReport? {
        guard let lease = node.lease else { return nil }
        var report = LeaseReport(
            state: .waiting, hardwareAddress: hexadecimal(lease.identity.hardwareAddress),
            clientIdentifier: hexadecimal(lease.identity.clientIdentifier))
        report.address = lease.previousAddress.map { "\($0)" }
        switch lease.phase {
        case .leased(let lease):
            report.state = .leased
            report.address = "\(IPAddress.v4(lease.address))"
            report.server = "\(IPAddress.v4(lease.server))"
            guard !lease.isInfinite else { break }
            report.leaseSeconds = seconds(lease.duration)
            report.remainingSeconds = seconds(now.duration(to: lease.expiresAt))
            report.renewalInSeconds = seconds(now.duration(to: lease.renewAt))
        case .searching(let searcher, let unanswered, let offerError):
            report.state = .searching
            report.requesterName = names[searcher] ?? searcher.short
            report.unanswered = unanswered
            report.problem = problemMessage(unanswered, offerError, requester: report.requesterName ?? searcher.short)
        case .waiting(let problem):
            report.problem = problem.map {
                "This node can't ask a DHCP server for the cluster's address: \($0). \(LeaseAdvice.stillServing) "
                    + "Connect it to your network, \(LeaseAdvice.useStaticAddress)"
            }
        }
        return report
    }

    private static func problemMessage(_ unanswered: Int, _ offerError: DHCPLease.OfferError?, requester name: String)
        -> String?
    {
        if let offerError { return LeaseEvent.unusable(offerError).text }
        guard unanswered > 0 else { return nil }
        return
            "No DHCP server answers, so the cluster has no address from one yet. \(name) has asked "
            + "\(HumanFormat.count(unanswered, "time")) and keeps trying. \(LeaseAdvice.stillServing) "
            + "\(LeaseAdvice.checkServer), \(LeaseAdvice.useStaticAddress)"
    }

    private static func seconds(_ duration: Duration) -> UInt64 { UInt64(max(0, duration.components.seconds)) }

    private static func hexadecimal(_ bytes: [UInt8]) -> String { bytes.map(\.hexadecimal).joined(separator: ":") }

    /// Writes the lease metrics.
    static func writeMetrics(_ lease: LeaseStatus, to page: inout MetricsPage, at now: Instant) {
        var (remaining, unanswered) = (0.0, 0)
        var isLeased = false
        switch lease.phase {
        case .leased(let lease):
            isLeased = true
            remaining = max(0, now.duration(to: lease.expiresAt).seconds)
        case .searching(_, let count, _): unanswered = count
        case .waiting: break
        }
        page.addGauge("bramble_lease", "Whether a DHCP server has given the cluster an address.", isLeased ? 1 : 0)
        page.addGauge("bramble_lease_remaining_seconds", "Seconds until the lease ends; 0 without one.", remaining)
        page.addGauge(
            "bramble_lease_unanswered", "Requests to DHCP servers that got no answer.", Double(unanswered))
        page.addGauge(
            "bramble_lease_keeper", "Whether this node is the one that asks the DHCP server.",
            lease.runsClient ? 1 : 0)
    }
}
