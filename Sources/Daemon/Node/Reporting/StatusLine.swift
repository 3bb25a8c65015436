internal import FeatureKit
internal import Membership
internal import NodeCore
internal import VRRP
internal import Wire

/// The one line that `systemctl status` shows.
enum StatusLine {
    /// Summarizes the node's state in a few words.
    static func text(for node: NodeSnapshot) -> String {
        let alive = node.members.filter { $0.state == .alive }.count
        let aliveSummary = alive == 1 ? "alone" : "\(alive) nodes alive"
        guard node.isServing else {
            let reason = node.health.reasons.first?.text ?? node.siteAccess.unavailableReason ?? "unknown"
            return "cannot serve: \(reason); \(aliveSummary)"
        }
        if node.isDraining { return "draining; \(aliveSummary)" }
        let held = node.floatingAddresses.filter { $0.state == .active }.map(\.address.ip.description)
        return held.isEmpty
            ? "serving; \(aliveSummary)" : "serving; has \(held.joined(separator: ", ")); \(aliveSummary)"
    }
}
