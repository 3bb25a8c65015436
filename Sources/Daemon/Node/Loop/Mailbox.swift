internal import Balancing
internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings
internal import Synchronization
internal import Wire

/// The FIFO queue of messages from other threads to the node thread. Posting a message wakes that thread.
final class Mailbox: Sendable {
    /// A request or result for the node thread.
    enum Message: Sendable {
        /// A round of the self-check has finished.
        case selfCheckFinished(SelfCheckResult)
        /// The reloaded configuration contains these cluster keys.
        case setConfiguredKeys(SealingKeys)
        /// These settings are in force from now on.
        case setConfiguration(Configuration)
        /// Writing the key ring to disk has succeeded (true) or failed.
        case keysStored(KeyRing, Bool)
        /// Writing the pairing record to disk has succeeded (true) or failed.
        case pairingStored(PairingRecord, Bool)
        /// The new identity that the node requested is ready.
        case identityRenewed(RenewedIdentity)
        /// `HandoverManager` has set up forwarding of the address's existing connections to its former holder, or has
        /// failed to.
        case adopted(IPAddress)
        /// Suppressing ARP and NDP replies for the address has succeeded (true) or failed.
        case arpSuppressed(IPAddress, Bool)
        /// The clients of the open connections to each suppressed address. An address is missing if they are unknown.
        case lingeringConnections([IPAddress: [SocketAddress]])
        /// The configured services, and the ports of those that are available on this node.
        case services([Configuration.Service], localPorts: [UInt16])
        /// The kernel's support for load sharing has been checked: nil if it is supported, or else the reason.
        case sharingSupportChecked(String?)
        /// `ShareRuleManager` has applied this plan; nil if the node isn't sharing.
        case sharePlanApplied(SharePlan?)
        /// The clients of the open connections to each shared address, while they are being counted; nil if unknown.
        case sharedConnections([IPAddress: [SocketAddress]]?)
        /// The kernel has added a floating address for which the node wanted confirmation.
        case claimConfirmed(AddressBinding)
        /// A floating address couldn't be added, for this reason. The interface is nil if no network contains the
        /// address.
        case claimFailed(IPAddress, on: UInt32?, String)
        /// The result of listing the interfaces.
        case interfacesListed(Result<InterfaceSnapshot, SystemError>)
        /// The result of opening the DHCP socket.
        case dhcpSocketOpened(Result<DHCPSocket, SystemError>)
        /// An event or command that concerns only the state machine.
        case updateNode(@Sendable (inout Node, Instant) -> [Action])
        /// An event or command to apply to the site replication state.
        case updateSite(@Sendable (inout SiteReplication, Instant) -> [SiteReplication.Action])
        /// An event or a change to apply to the settings replica.
        case updateSettings(@Sendable (inout SettingsReplica, Instant) -> Void)
        /// A request to update the node's snapshot in `DaemonState` now.
        case publishState
        /// A change to the shared records.
        case updateRecords(@Sendable (inout RecordReplica) -> Void)
        /// A request to report which nodes have stored the current records; see `ConfirmationQueue`.
        case confirmStorage(awaitsActivation: Bool, @Sendable (StorageReceipt) -> Void)
        /// Whether an update of the system needs this node out of service.
        case setDrainedForUpdate(Bool)
        /// A person has used the button.
        case button(ButtonGestures.Gesture, isClusterUpdating: Bool, switchOff: @Sendable () -> Void)
        /// The handler of an operation that runs on the node thread.
        case command(@Sendable (NodeCommands) -> Void)
        /// Resign, leave the cluster and exit.
        case stop
    }

    private let messages = Mutex<[Message]>([])
    let wakeUp: EventFD

    init() throws(SystemError) { wakeUp = try EventFD() }

    /// Adds a message and wakes the node thread.
    func post(_ message: Message) {
        messages.withLock { $0.append(message) }
        wakeUp.signal()
    }

    /// Runs `body` on the node thread, and returns its result; nil if the task is cancelled.
    @discardableResult
    func updateSite<Value: Sendable>(
        _ body: @escaping @Sendable (inout SiteReplication, Instant) -> (Value, [SiteReplication.Action])
    ) async -> Value? {
        let (results, continuation) = AsyncStream.makeStream(of: Value.self)
        post(
            .updateSite { site, now in
                let (value, actions) = body(&site, now)
                continuation.yield(value)
                return actions
            })
        for await value in results { return value }
        return nil
    }

    /// Waits until it is known which nodes have stored the current records. None has if the task is cancelled.
    func confirmStorage() async -> StorageReceipt {
        let (receipts, continuation) = AsyncStream.makeStream(of: StorageReceipt.self)
        post(.confirmStorage(awaitsActivation: false) { continuation.yield($0) })
        return await receipts.first { _ in true } ?? StorageReceipt()
    }

    /// Removes and returns all messages.
    func takeAll() -> [Message] {
        wakeUp.clear()
        return messages.withLock { messages in
            defer { messages = [] }
            return messages
        }
    }
}

extension Mailbox: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.privatePagesFingerprint) { fingerprint in
                self.post(.updateNode { $0.setPrivatePagesFingerprint(fingerprint, at: $1) })
            },
            SettingsSubscription(to: \.self) { self.post(.setConfiguration($0)) },
        ]
    }
}
