internal import Balancing
internal import ClusterState
internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Wire

/// Builds the vitals report from this node's view of the cluster and the nodes' samples.
struct VitalsBuilder {
    /// What a dashboard has to show at once. It is cheap to build and to compare.
    struct Essentials: Equatable {
        struct Entry: Equatable {
            let id: NodeID
            let state: Member.State
            let role: NodeVitals.Role
            let hasShare: Bool
            let signal: Signal?
            let isDark: Bool
        }

        let entries: [Entry]
        /// Changes with the hardware problems.
        let recordsDigest: UInt64
    }

    private let node: NodeSnapshot
    private let samples: [NodeID: VitalsSample]
    private let shares: [NodeID: Double]

    init(_ node: NodeSnapshot, samples: [NodeID: VitalsSample]) {
        (self.node, self.samples) = (node, samples)
        let holders = node.floatingAddresses.compactMap(\.holder)
        // Only the holder's plan is in force, but the others derive the same one.
        if let plan = node.sharing?.plan, node.sharing?.isDisabledByHolders == false {
            shares = Dictionary(zip(plan.members.map(\.node), plan.shares()), uniquingKeysWith: +)
        } else {
            shares = Dictionary(holders.map { ($0, 1 / Double(holders.count)) }, uniquingKeysWith: +)
        }
    }

    var essentials: Essentials {
        let entries = node.members.map { member in
            Essentials.Entry(
                id: member.id, state: member.state, role: role(of: member), hasShare: shares[member.id] ?? 0 > 0,
                signal: samples[member.id]?.signal, isDark: samples[member.id]?.isDark == true)
        }
        return Essentials(entries: entries, recordsDigest: node.records.digest)
    }

    var report: VitalsReport {
        VitalsReport(nodes: node.members.sorted { NameOrder.isBefore($0.info.name, $1.info.name) }.map(vitals))
    }

    private func vitals(of member: Member) -> NodeVitals {
        let (name, isPresent) = (member.info.name, member.state.isPresent)
        var vitals = NodeVitals(
            id: "\(member.id)", name: name, state: .init(member.state), role: role(of: member),
            share: isPresent ? shares[member.id] ?? 0 : 0)
        // The last problems of a dead node may be why it died.
        vitals.problems = node.records.hardwareProblems(of: member.id).map { HardwareProblemStatus($0, node: name) }
        if isPresent { samples[member.id]?.fill(&vitals) }
        return vitals
    }

    private func role(of member: Member) -> NodeVitals.Role {
        guard member.state.isPresent else { return .gone }
        if node.floatingAddresses.contains(where: { $0.holder == member.id }) { return .leader }
        return member.info.isDraining ? .drained : member.info.isServing ? .member : .notServing
    }
}
