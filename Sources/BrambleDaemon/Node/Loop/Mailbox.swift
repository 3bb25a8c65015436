internal import Balancing
internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings
internal import Synchronization
internal import Wire

/// What other threads ask of the node thread, in order; posting wakes it.
final class Mailbox: Sendable {
    /// A request to the node thread.
    enum Message: Sendable {
        /// The self-check has gone round once more.
        case selfCheckFinished(SelfCheckResult)
        /// The configuration names these keys from now on.
        case setConfiguredKeys(SealingKeys)
        /// The lights stay dark in these hours from now on.
        case setQuietHours(QuietHours?)
        /// The ring is on the disk, or cannot get there.
        case keysStored(KeyRing, Bool)
        /// The record of pairing is on the disk, or cannot get there.
        case pairingStored(PairingRecord, Bool)
        /// The node has a new identity, as it asked for.
        case identityRenewed(RenewedIdentity)
        /// `HandoverManager` has seen to the connections of an address that are under way elsewhere, or cannot.
        case adopted(IPAddress)
        /// The node does not answer questions for the address any more; or it cannot be kept from it.
        case arpSuppressed(IPAddress, Bool)
        /// How many connections to silent addresses are under way; one that is missing can't be told.
        case lingeringConnectionCounts([IPAddress: Int])
        /// There are these services, and this node has those at these ports.
        case services([Configuration.Service], localPorts: [UInt16])
        /// Whether all nodes can answer for the floating addresses; if not, why.
        case sharingSupportChecked(String?)
        /// By this plan `ShareRuleManager` has the node answer for the floating addresses now; nil if it doesn't.
        case sharePlanApplied(SharePlan?)
        /// How many connections to them are under way here, on the way out; nil if that can't be told.
        case sharedConnectionCount(Int?)
        /// The kernel has put a floating address where it was wanted, and the node wanted to know.
        case claimConfirmed(AddressBinding)
        /// A floating address could not be put there, for this reason, or has nowhere to go.
        case claimFailed(IPAddress, on: UInt32?, String)
        /// The interfaces were listed anew, or could not be.
        case interfacesListed(Result<InterfaceSnapshot, SystemError>)
        /// The way to the DHCP server is open, or cannot be opened.
        case dhcpSocketOpened(Result<DHCPSocket, SystemError>)
        /// Something has happened to the site, or is wanted of it.
        case updateSite(@Sendable (inout SiteReplication, Instant) -> [SiteReplication.Action])
        /// The private pages are others from now on.
        case setPrivatePagesFingerprint(UInt32?)
        /// It stands so with this node's copies of the apps.
        case appReports([UpstreamReport])
        /// The node runs these programs of apps.
        case programReports([ProgramReport])
        /// They did this in the last hour for this node's visitors.
        case trafficReports([UpstreamTraffic])
        /// Whether no other node's releases can be got from here.
        case setReleasesUnreachable(Bool)
        /// Somebody asks for this at the control socket.
        case controlRequest(ControlRequest, respond: @Sendable (ControlReply) -> Void)
        /// Resign, say good-bye, end.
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

    /// Takes all messages.
    func takeAll() -> [Message] {
        wakeUp.clear()
        return messages.withLock { waiting in
            defer { waiting = [] }
            return waiting
        }
    }
}
