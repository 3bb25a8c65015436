internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// Finds out whether a node is worse off after a change, by comparing it with the last verified configuration.
struct SettingsVerifier: Sendable {
    private let before: Configuration
    private let daemonState: DaemonState
    /// The floating addresses that had a holder before the change, or were about to get one; nil until they are recorded.
    private var heldBefore: Set<IPAddress>?

    /// How long a holder may take to notice that it can't keep an address.
    private static let settleTime = Duration.milliseconds(300)
    /// How long a new address may be without a holder, on top of the election's own intervals.
    private static let electionTimeout = Duration.seconds(3)
    /// How long a DHCP server may take. Many test an address for some seconds before they offer it.
    private static let leaseTimeout = Duration.seconds(20)
    /// In Unicode scalars. A message carries 220, which include the node's name of up to 63 bytes and ": ".
    private static let maxReasonLength = 155

    init(_ before: Configuration, daemonState: DaemonState) { (self.before, self.daemonState) = (before, daemonState) }

    /// Records which addresses have a holder. Call it before the first change is applied; later calls do nothing.
    ///
    /// An address that is being probed or elected counts as held, because a change may closely follow an undo.
    mutating func recordHeldAddresses() {
        guard heldBefore == nil else { return }
        let available = (daemonState.snapshot.node?.floatingAddresses ?? []).filter {
            $0.isHeld || $0.conflictingMAC == nil && ($0.fault == .starting || $0.state == .backup)
        }
        heldBefore = Set(available.map(\.address.ip))
    }

    /// Returns how the node is worse off with the configuration now in force; nil if it isn't, or the task is cancelled.
    func problem(with after: Configuration) async -> String? {
        let snapshot = daemonState.snapshot
        if after.http.port != before.http.port, snapshot.httpProblem != nil {
            return "port \(after.http.port) can't be used"
        }
        let hasHTTPSChanged = after.https.port != before.https.port || !before.https.isEnabled
        if after.https.isEnabled, hasHTTPSChanged, snapshot.httpsProblem != nil {
            return "port \(after.https.port) can't be used"
        }
        return await addressProblem(with: after.floating)
    }

    /// Waits until the floating addresses have holders. A cluster that had none before can't be worse off.
    private func addressProblem(with after: Configuration.Floating) async -> String? {
        guard let heldBefore, !heldBefore.isEmpty, affectsHolders(after) else { return nil }
        let expected = after.addresses.filter { heldBefore.contains($0) || !before.floating.addresses.contains($0) }
        let hadLease = !heldBefore.subtracting(before.floating.addresses).isEmpty
        let needsLease = after.usesDHCP && (hadLease || !before.floating.usesDHCP)
        let start = MonotonicClock.now()
        let election = Self.electionTimeout + .milliseconds(40 * Int(after.interval))
        let deadline = start.advanced(by: needsLease ? Self.leaseTimeout : min(election, Self.leaseTimeout))
        while await sleepUnlessCancelled(.milliseconds(50)) {
            let snapshot = daemonState.snapshot
            guard snapshot.nodeUpdatedAt >= start.advanced(by: Self.settleTime) else { continue }
            let held = Self.heldAddresses(snapshot)
            let unheld = (expected + [needsLease ? snapshot.leasedAddress : nil].compactMap { $0 })
                .first { !held.contains($0) }
            guard unheld != nil || needsLease && snapshot.leasedAddress == nil else { return nil }
            guard deadline <= MonotonicClock.now() else { continue }
            // With a very long interval, the election itself takes longer than a command can wait.
            guard election <= Self.leaseTimeout else { return nil }
            return unheld.map { Self.explanation(for: $0, snapshot) } ?? "no router has given the cluster an address"
        }
        return nil
    }

    private func affectsHolders(_ after: Configuration.Floating) -> Bool {
        let old = before.floating
        return (after.addresses, after.usesDHCP, after.mode, after.usesVirtualMAC, after.routerID, after.trackWeight)
            != (old.addresses, old.usesDHCP, old.mode, old.usesVirtualMAC, old.routerID, old.trackWeight)
    }

    private static func heldAddresses(_ snapshot: DaemonState.Snapshot) -> Set<IPAddress> {
        Set((snapshot.node?.floatingAddresses ?? []).filter(\.isHeld).map(\.address.ip))
    }

    private static func explanation(for ip: IPAddress, _ snapshot: DaemonState.Snapshot) -> String {
        let status = snapshot.node?.floatingAddresses.first { $0.address.ip == ip }
        if let mac = status?.conflictingMAC {
            return "no node can hold \(ip): another device (\(mac)) is using it. Choose a free address"
        }
        return explanation(for: "\(ip)", fault: status?.fault?.text)
    }

    /// Returns the reason with the first sentence of `fault`, cut at a word if it exceeds the max length.
    static func explanation(for address: String, fault: String?) -> String {
        var text = "no node can hold \(address)"
        guard let fault else { return text }
        let sentence = fault[..<(fault.firstRange(of: ". ")?.lowerBound ?? fault.endIndex)]
        text += ":"
        for (index, word) in sentence.split(separator: " ").enumerated() {
            let longer = text + " " + (index == 0 && String(word) == address ? "it" : String(word))
            guard longer.unicodeScalars.count + 2 <= maxReasonLength else { return text + " …" }
            text = longer
        }
        return text
    }
}
