internal import Membership
public import Publishing
internal import VRRP
public import Wire

/// The whole logic of one node: sealing, membership, election, lights. It touches no socket, clock, file or random
/// source; it is handed what happened and the time, and answers with what to do.
///
/// The same value runs in the daemon, in the simulator and in unit tests.
///
/// Start reading here. Whatever happens to a node comes in by one of its functions and goes the same way: the part that it is
/// for learns from it (`dispatch` says which part has which message), then the node draws its conclusions from all that it
/// knows (`settle`). What is to be done is a list of ``Action``s. Some news is only noted, and judged when its time has come
/// (`deadlineReached`).
///
/// Each part is a value of its own, and a file `Node+…` beside it connects the two.
public struct Node: Sendable {
    let configuration: Configuration
    /// This run of this node.
    public let session: Session
    let start: Start

    // MARK: Whom it knows, and how it speaks with them

    var link: SealedLink
    /// The cluster's keys, and who has which.
    var keys: KeyRotation
    var keyNews: KeyNews
    /// Nodes that have no key in common with this one; nil where nobody is let in.
    var pairing: Pairing?
    var pairingStorage = PairingStorage()
    var completeNotices = CompleteNotices()
    var membership: SWIM
    /// What the members mean for election and lights.
    var company: Company
    /// The other node that runs with this one's ID, if there is one.
    var double: DoubleIdentity?

    // MARK: The floating addresses

    var routers: [FloatingRouter]
    /// Connections whose end shows that a holder's process has died.
    var lifelines = LifelineWatch()
    var spread = Spread()
    /// Its part in answering for addresses that another node holds.
    var sharing = Sharing()
    var standard = StandardMode()
    /// The address that a DHCP server gives; nil if addresses are configured.
    var leasing: LeaseKeeper?
    /// Machines that are no members and have a floating address.
    var strangers = Strangers()
    /// The floating addresses that other programs have taken from their interface.
    var strippings: [IPAddress: Stripping] = [:]
    /// How many advertisements have gone out.
    var advertisements: UInt64 = 0

    // MARK: The site

    /// Which release all nodes serve, and how far this one is with it.
    public internal(set) var site: SiteAgreement
    var siteNews = SiteNews()
    /// Whether visitors get the site from this node; nil before that was first decided.
    public internal(set) var siteAccess: SiteAccess?
    /// Stands for this node's private pages (`MemberInfo.privacy`).
    var privacy: UInt32?
    /// The first bytes of the release that it serves.
    var release: UInt64 = 0

    /// What this node and the others say of their copies of the apps.
    var apps = AppNews()

    // MARK: How it is

    var health = Health.starting
    /// What is taken from the configured priority.
    var priorityLoss: UInt8 = 0
    var service = ServiceState()
    /// What is wrong between this node and others.
    var diagnosis: Diagnosis
    var identifications = Identifications()
    /// Whether the node has lights that show anything: said to whoever asks it to show itself.
    public var hasLights = true
    /// What its lights show.
    var shown: Signal?
    var ignored = IgnoreCounts()
    /// When `deadlineReached` was called last.
    var latest: Instant

    // MARK: What happens to a node

    /// A datagram came in.
    public mutating func receive(_ datagram: [UInt8], from source: SocketAddress, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        if PairingMessage.isMeant(datagram) {
            receivePairing(datagram, from: source, at: now, into: &actions)
            settle(at: now, into: &actions)
            return actions
        }
        switch link.receive(datagram, from: source, at: now) {
        case .dropped: return []
        case .reply(let bytes): return [.send(bytes, to: .address(source))]
        case .proven(let sender, let reply):
            if let reply { actions.append(.send(reply, to: .address(source))) }
            perform(membership.proven(sender, from: source, at: now), at: now, into: &actions)
        case .duplicateIdentity(let other, let reply):
            if let reply { actions.append(.send(reply, to: .address(source))) }
            meetDouble(other, from: source.ip, at: now, into: &actions)
        case .message(let sender, let payload):
            dispatch(payload, from: source, sender: sender, at: now, into: &actions)
        }
        gossipIfDue(at: now, into: &actions)
        settle(at: now, into: &actions)
        return actions
    }

    /// Hands a message to the part of the node that it is for.
    mutating func dispatch(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        switch payload.first {
        case .some(let kind) where MessageKind.membership.contains(kind):
            perform(
                membership.receive(payload, from: source, sender: sender, at: now), at: now, into: &actions)
            if let later = membership.laterRun { meetDouble(later, from: nil, at: now, into: &actions) }
        case MessageKind.advertisement:
            receiveAdvertisement(payload, sender: sender, at: now, into: &actions)
        case MessageKind.question: answerQuestion(from: source, into: &actions)
        case MessageKind.offer: receiveOffer(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.handedOver: receiveHandedOver(payload, at: now, into: &actions)
        case MessageKind.lease: receiveLease(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.stranger: receiveStrangerReport(payload, at: now, into: &actions)
        case MessageKind.keys: receiveKeys(payload, from: source, into: &actions)
        case MessageKind.complete: receiveComplete(payload, at: now, into: &actions)
        case MessageKind.site: receiveSite(payload, sender: sender, at: now, into: &actions)
        case MessageKind.apps: receiveApps(payload, from: source, sender: sender, at: now, into: &actions)
        case MessageKind.programs: receivePrograms(payload, sender: sender, into: &actions)
        case MessageKind.appTraffic: receiveTraffic(payload, sender: sender, into: &actions)
        case MessageKind.share: receiveShare(payload, sender: sender, at: now)
        case MessageKind.shareTrial: answerShareTrial(of: sender, into: &actions)
        case MessageKind.shareHeard: shareTrialPassed(at: now, into: &actions)
        case MessageKind.command:
            receiveCommand(payload, from: source, sender: sender, at: now, into: &actions)
        default: ignored.count("unknown message kind")
        }
    }

    // MARK: What follows from it

    /// Draws the conclusions anew from all that is known. Later steps rest on earlier ones.
    mutating func settle(at now: Instant, into actions: inout [Action]) {
        guard !isStopped else { return }
        // Which release all serve, and whether visitors get it here.
        settleSite(at: now, into: &actions)
        // Which address a DHCP server gives, and who asks it.
        settleLease(at: now, into: &actions)
        // Which key seals, and who is to be given a newer one.
        settleKeys(at: now, into: &actions)
        // Who without a key is let in.
        settlePairing(at: now, into: &actions)
        // Which floating addresses this node runs for, and in what place.
        settleRouters(at: now, into: &actions)
        // Who else answers for them.
        settleSharing(at: now, into: &actions)
        // Whether others may use its apps.
        settleApps(at: now, into: &actions)
        // Whose end it wants to hear of at once.
        chooseLifelines(into: &actions)
        // Whether an address is better off on another node.
        considerSpread(at: now, into: &actions)
        if isStopping && !sharing.isFinishing && routers.allSatisfy({ $0.router.state != .active }) {
            perform(membership.leave(at: now), at: now, into: &actions)
            service.isStopped = true
        }
        // What the lights show.
        showSignal(at: now, into: &actions)
    }

    // MARK: Time

    /// How long gossip may wait for something else to wake the node, which is most often an advertisement: each waking
    /// costs more than what is done then, and membership counts in tenths of a second.
    private static let gossipSlack = Duration.milliseconds(10)

    private mutating func gossipIfDue(at now: Instant, into actions: inout [Action]) {
        guard membership.nextDeadline <= now else { return }
        perform(membership.deadlineReached(at: now), at: now, into: &actions)
    }

    /// The instant to call `deadlineReached(at:)`, unless something else happens before.
    public var nextDeadline: Instant {
        guard !isStopped else { return Instant(nanoseconds: .max) }
        var next = membership.nextDeadline.advanced(by: Self.gossipSlack)
        func consider(_ instant: Instant?) {
            if let instant, instant < next { next = instant }
        }
        for router in routers { consider(router.nextDeadline) }
        consider(leasing?.nextDeadline)
        consider(keys.nextDeadline)
        consider(pairing?.nextDeadline)
        consider(pairingStorage.retryAt)
        consider(identifications.nextDeadline)
        consider(double?.until)
        consider(strangers.nextDeadline)
        consider(lifelines.nextDeadline)
        consider(spread.nextAt)
        consider(site.nextDeadline)
        consider(appsNextDeadline)
        consider(shareNextDeadline)
        consider(diagnosis.lookAt.advanced(by: Self.gossipSlack))
        if latest < settledAt { consider(settledAt) }
        if latest < heardAt { consider(heardAt) }
        if !service.isInformed, latest < informedAt { consider(informedAt) }
        if latest < aloneAt { consider(aloneAt) }
        return next
    }

    /// Time has come to, or passed, `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        latest = max(latest, now)
        var actions: [Action] = []
        identifyDeadline(at: now, into: &actions)
        if let end = double?.until, end <= now { double = nil }
        strangersDeadline(at: now, into: &actions)
        gossipIfDue(at: now, into: &actions)
        keysDeadline(at: now, into: &actions)
        pairingDeadline(at: now, into: &actions)
        concludeFromLifelines(at: now)
        for index in routers.indices { routerDeadline(index, at: now, into: &actions) }
        leaseDeadline(at: now, into: &actions)
        diagnose(at: now, into: &actions)
        perform(site.deadlineReached(at: now), into: &actions)
        appsDeadline(at: now, into: &actions)
        settle(at: now, into: &actions)
        return actions
    }
}
