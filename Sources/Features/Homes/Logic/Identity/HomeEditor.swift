public import HomeRecords

/// The changes that commands and other homes make to `StoredHomes`.
public struct HomeEditor: Sendable {
    /// The state after the changes so far.
    public private(set) var stored: StoredHomes
    /// The identity that this home gets if it needs a new one.
    private let spareIdentity: HomeIdentity
    /// The wall clock in seconds since 1970, which orders concurrent changes.
    private let time: UInt32

    /// Creates an editor. `spareIdentity` must be new and random.
    public init(_ stored: StoredHomes, spareIdentity: HomeIdentity, time: UInt32 = 0) {
        (self.stored, self.spareIdentity, self.time) = (stored, spareIdentity, time)
    }

    // MARK: Commands

    /// Adds an invitation, which replaces an open one for the same name. `addresses` replace this home's addresses.
    public mutating func invite(_ invitation: Invitation, addresses: [HomeAddress]) throws(HomeProblem)
        -> InvitationCode
    {
        guard Home.isValidName(invitation.name) else { throw .invalidName }
        let linked = try editableHomes(defaultName: invitation.name == Home.defaultName ? "first" : Home.defaultName)
        guard !linked.isFollowing else { throw .followsOnly }
        guard !linked.list.active.contains(where: { $0.name == invitation.name }) else {
            throw .nameTaken(invitation.name)
        }
        stored.invitations.removeAll { $0.usedBy == nil && $0.name == invitation.name }
        guard linked.list.active.count + stored.openInvitations.count < HomeList.maxCount else { throw .full }
        guard linked.list.all.count < HomeList.maxEntryCount else { throw .tooManyEntries }
        stored.invitations.append(invitation)
        if !addresses.isEmpty { updateList { [time] in $0.setAddresses(of: linked.own.id, to: addresses, at: time) } }
        let dialed = addresses.isEmpty ? linked.own.addresses : addresses
        guard !dialed.isEmpty || !invitation.guestAddresses.isEmpty else {
            throw .other(
                "Say where the other home can reach this one, with --address. If only the other home can be reached, "
                    + "use --their-address.")
        }
        return InvitationCode(invitation, from: linked.own, addresses: invitation.guestAddresses.isEmpty ? dialed : [])
    }

    /// Renames a home; this one for nil.
    public mutating func rename(_ name: String?, to newName: String) throws(HomeProblem) {
        guard Home.isValidName(newName) else { throw .invalidName }
        let home = try home(named: name)
        guard stored.linked?.isFollowing == false else { throw .followsOnly }
        guard home.name != newName else { return }
        guard !names.contains(newName) else { throw .nameTaken(newName) }
        updateList { [time] in $0.rename(home.id, to: newName, at: time) }
    }

    /// Replaces the addresses of a home; of this one for nil. In a follow-only home, a change for another home stays local.
    public mutating func setAddresses(of name: String?, to addresses: [HomeAddress]) throws(HomeProblem) {
        let home = try home(named: name)
        updateList { [time] in $0.setAddresses(of: home.id, to: addresses, at: time) }
    }

    /// Removes a home, which may be this one. Returns nil if the name belonged to an open invitation, which is withdrawn.
    public mutating func remove(_ name: String) throws(HomeProblem) -> Home? {
        if stored.openInvitations.contains(where: { $0.name == name }) {
            stored.invitations.removeAll { $0.usedBy == nil && $0.name == name }
            return nil
        }
        let home = try home(named: name)
        guard let linked = stored.linked, home.id == linked.own.id || !linked.isFollowing else { throw .followsOnly }
        updateList { $0.advance(home.id, to: linked.others.isEmpty ? .removalConfirmed : .removed) }
        return home
    }

    /// Deletes invitations.
    public mutating func removeInvitations(where isExpired: (Invitation) -> Bool) {
        stored.invitations.removeAll(where: isExpired)
    }

    // MARK: Joining

    /// Starts to join with a code. A second attempt with the same code gets the same identity.
    public mutating func beginJoin(_ code: InvitationCode, addresses: [HomeAddress]) throws(HomeProblem) -> PendingJoin
    {
        guard code.inviterKey != stored.linked?.identity.publicKey else { throw .ownCode }
        if let others = stored.linked?.others, !others.isEmpty { throw .alreadyLinked(with: others.map(\.name)) }
        let earlier = stored.pendingJoin.flatMap { $0.secret == code.secret ? $0.identity : nil }
        let join = PendingJoin(
            identity: earlier ?? spareIdentity, secret: code.secret, inviterKey: code.inviterKey, addresses: addresses,
            isWaiting: code.addresses.isEmpty)
        stored.pendingJoin = join
        return join
    }

    /// Forgets a join that has failed.
    public mutating func cancelJoin(_ join: PendingJoin) { if stored.pendingJoin == join { stored.pendingJoin = nil } }

    /// Stops accepting the code of a join. Its identity stays for another attempt.
    public mutating func suspendJoin(_ join: PendingJoin) {
        if stored.pendingJoin == join { stored.pendingJoin?.isWaiting = false }
    }

    /// On the inviting side, uses up an invitation and adds the home. Returns the entries of both homes.
    ///
    /// The same home gets the same answer again, in case it has missed the first.
    /// - Parameter time: Seconds since 1970; 0 if the clock isn't set.
    public mutating func admit(
        _ publicKey: [UInt8], addresses: [HomeAddress], with secret: InvitationSecret, at time: UInt64 = 0
    ) throws(HomeProblem) -> HomeList {
        guard let linked = stored.linked, let index = stored.invitations.firstIndex(where: { $0.secret == secret })
        else { throw .refused(.expired) }
        let (invitation, id) = (stored.invitations[index], HomeID(publicKey: publicKey))
        if let user = invitation.usedBy {
            guard user == id, let home = linked.other(id) else { throw .refused(.used) }
            return HomeList([linked.own, home])
        }
        guard linked.list[id] == nil, linked.identity.linkKey(with: publicKey) != nil else {
            throw .refused(.unavailable)
        }
        guard linked.list.active.count < HomeList.maxCount else { throw .refused(.full) }
        var home = Home(
            publicKey: publicKey, name: invitation.name,
            addresses: addresses.isEmpty ? invitation.guestAddresses : addresses, role: invitation.role,
            position: linked.list.nextPosition)
        home.admission = Home.Admission(invitation: secret.id, time: time)
        stored.invitations[index].usedBy = id
        updateList { $0.insert(home) }
        return HomeList([linked.own, home])
    }

    /// On the invited side, replaces the identity and the list with those from the inviter's answer.
    public mutating func completeJoin(_ join: PendingJoin, with list: HomeList) throws(HomeProblem) {
        guard stored.pendingJoin == join, stored.linked?.others.isEmpty != false else {
            throw .other("Another command has changed this home meanwhile. `bramble home list` shows the result.")
        }
        let entries = list.all.filter { [join.inviterKey, join.identity.publicKey].contains($0.publicKey) }
        guard let linked = LinkedHomes(identity: join.identity, list: HomeList(entries)), linked.others.count == 1
        else {
            throw .refused(.unavailable)
        }
        (stored.linked, stored.invitations, stored.pendingJoin) = (linked, [], nil)
    }

    // MARK: Links

    /// Merges the list that a home has sent.
    public mutating func merge(_ list: HomeList, from sender: HomeID) {
        guard let linked = stored.linked, let home = linked.list[sender] else { return }
        let own = linked.own.id
        // A follower can't pass a removal on, so its confirmation only counts if there is no other home to tell.
        let mayConfirm =
            !home.isRemoved
            && (!home.followsOnly || linked.own.isRemoved && linked.list.active.allSatisfy(\.followsOnly))
        updateList { merged in
            merged.merge(list, from: sender)
            if mayConfirm, list[own]?.isRemoved == true { merged.advance(own, to: .removalConfirmed) }
        }
    }

    private var names: [String] {
        guard let linked = stored.linked, !linked.own.isRemoved else { return [] }
        return linked.list.active.map(\.name) + stored.openInvitations.map(\.name)
    }

    /// Returns a linked home; this one for nil.
    private mutating func home(named name: String?) throws(HomeProblem) -> Home {
        guard let name else { return try editableHomes(defaultName: Home.defaultName).own }
        guard names.contains(name), let home = stored.linked?.list.active.first(where: { $0.name == name }) else {
            throw .unknownHome(known: names)
        }
        return home
    }

    /// Returns the homes. A home without an identity, a removed one, and a follower that is alone start a new list.
    private mutating func editableHomes(defaultName: String) throws(HomeProblem) -> LinkedHomes {
        let old = stored.linked
        if let old, !old.own.isRemoved, !old.own.followsOnly || old.isFollowing { return old }
        let own = Home(
            publicKey: spareIdentity.publicKey, name: old?.own.name ?? defaultName, addresses: old?.own.addresses ?? [])
        guard let linked = LinkedHomes(identity: spareIdentity, list: HomeList([own])) else {
            throw .unknownHome(known: [])
        }
        (stored.linked, stored.invitations) = (linked, [])
        return linked
    }

    /// Changes the list, and drops the invitations that must no longer work.
    private mutating func updateList(_ change: (inout HomeList) -> Void) {
        guard let old = stored.linked else { return }
        var list = old.list
        change(&list)
        stored.linked = LinkedHomes(identity: old.identity, list: list)
        stored.invitations.removeAll { invitation in
            list[old.own.id]?.isRemoved == true || invitation.usedBy.flatMap { list[$0] }?.isRemoved == true
        }
    }
}
