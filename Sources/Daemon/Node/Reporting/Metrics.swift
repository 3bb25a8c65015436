internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import VRRP
internal import Wire

/// The node's metrics in Prometheus' text format, version 0.0.4.
enum Metrics {
    /// Renders the node's metrics. The web server adds its own.
    static func render(_ snapshot: DaemonState.Snapshot, at now: Instant) -> String {
        guard let node = snapshot.node else { return "" }
        var page = MetricsPage()
        page.addGauge(
            "bramble_up_seconds", "Seconds since the daemon's start.", node.startedAt.duration(to: now).seconds)
        page.addGauge("bramble_serving", "Whether this node can serve the site.", node.isServing ? 1 : 0)
        page.addGauge("bramble_draining", "Whether this node is out of service.", node.isDraining ? 1 : 0)
        page.addGauge("bramble_local_health", "Lifeguard's local health; 0 is good.", Double(node.localHealth))
        page.addFamily("bramble_members", "gauge", "Members by state, this node included.")
        for state in Member.State.allCases {
            page.addSample(
                "bramble_members", ["state": "\(state)"], Double(node.members.filter { $0.state == state }.count))
        }
        page.addGauge(
            "bramble_key_generation", "How often the cluster's key was rotated or older ones dropped.",
            Double(node.keyRing.newest.generation))
        page.addGauge("bramble_keys", "How many cluster keys are accepted.", Double(node.keyRing.entries.count))
        page.addFamily("bramble_floating_state", "gauge", "1 for this node's state in each virtual router.")
        for floating in node.floatingAddresses {
            for state in [RouterState.initialize, .backup, .active] {
                page.addSample(
                    "bramble_floating_state",
                    ["address": "\(floating.address.ip)", "state": state.rawValue], floating.state == state ? 1 : 0)
            }
        }
        page.addFamily("bramble_transitions_total", "counter", "Changes of state of each virtual router.")
        for floating in node.floatingAddresses {
            page.addSample(
                "bramble_transitions_total", ["address": "\(floating.address.ip)"], Double(floating.transitionCount))
        }
        page.addFamily(
            "bramble_advertisements_late_seconds", "gauge",
            "How late the leader's advertisements have recently been at most, as seen from this node.")
        for floating in node.floatingAddresses {
            page.addSample(
                "bramble_advertisements_late_seconds", ["address": "\(floating.address.ip)"],
                Double(floating.peakJitter.wholeNanoseconds) / 1e9)
        }
        SharingReporting.writeMetrics(snapshot, node, to: &page)
        writeLifelines(snapshot.lifelines, to: &page)
        page.addFamily(
            "bramble_transitions_by_reason_total", "counter",
            "Changes of state of each virtual router, by the state that they led to and the reason.")
        for floating in node.floatingAddresses {
            for entry in floating.transitionCountsByKind {
                page.addSample(
                    "bramble_transitions_by_reason_total",
                    ["address": "\(floating.address.ip)", "to": entry.kind.to.rawValue, "reason": entry.kind.reason],
                    Double(entry.count))
            }
        }
        snapshot.hardware?.writeHardwareMetrics(to: &page)
        for job in snapshot.jobs { job.writeMetrics(snapshot.view, at: now, to: &page) }
        if let lease = node.lease { LeaseReporting.writeMetrics(lease, to: &page, at: now) }
        page.addFamily("bramble_dropped_datagrams_total", "counter", "Datagrams that were dropped, by reason.")
        for drop in node.drops {
            page.addSample("bramble_dropped_datagrams_total", ["reason": drop.reason.name], Double(drop.count))
        }
        let dropped = snapshot.droppedDatagrams
        for (reason, count) in [
            ("copy", dropped.duplicates), ("own_broadcast", dropped.ownBroadcasts), ("unread", dropped.kernelDrops),
        ] {
            page.addSample("bramble_dropped_datagrams_total", ["reason": reason], Double(count))
        }
        for (reason, count) in snapshot.advertisementDrops.sorted(by: { $0.key < $1.key }) {
            page.addSample("bramble_dropped_datagrams_total", ["reason": reason], Double(count))
        }
        page.addFamily("bramble_ignored_messages_total", "counter", "Messages that changed nothing, by reason.")
        for (reason, count) in node.ignored.sorted {
            page.addSample("bramble_ignored_messages_total", ["reason": reason], Double(count))
        }
        return page.text
    }

    private static func writeLifelines(_ lifelines: LifelineStats, to page: inout MetricsPage) {
        page.addFamily(
            "bramble_lifelines", "gauge", "Lifelines from other nodes to this one, and from this one to others.")
        let held = lifelines.outbound.count { $0.state == .connected }
        page.addSample(
            "bramble_lifelines", ["direction": "from_others"], Double(lifelines.inboundCounts.values.reduce(0, +)))
        page.addSample("bramble_lifelines", ["direction": "to_others"], Double(held))
        page.addFamily(
            "bramble_lifelines_turned_away_total", "counter",
            "Connections to the lifeline port that were closed because there was no room or they sent data.")
        page.addSample("bramble_lifelines_turned_away_total", [:], Double(lifelines.rejectedCount))
    }
}
