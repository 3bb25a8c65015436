internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Executes the requests of `bramble home`.
struct HomeRequestHandler {
    private let context: LinkContext

    /// How long a command waits for the link to come up, for the first sync, or for a removal to be confirmed.
    private static let confirmationTimeout = Duration.seconds(10)

    init(_ context: LinkContext) { self.context = context }

    func reply(to request: HomeRequest) async throws(HomeProblem) -> HomeRequest.Output {
        var reply = try await execute(request)
        reply.homes = context.status(of: context.links.stored.value, context.view, at: MonotonicClock.now()).report
        let names = await sharedNames().all
        reply.homes.sharedNames = names.isEmpty ? nil : names
        return reply
    }

    private func execute(_ request: HomeRequest) async throws(HomeProblem) -> HomeRequest.Output {
        let (name, addresses) = (request.name.map(Pasted.name), try Self.parse(request.addresses))
        switch request.action {
        case .list: return .init()
        case .invite: return try await invite(request, addresses: addresses)
        case .join: return try await join(InvitationCode(request.code ?? ""), addresses: addresses)
        case .remove: return try await remove(name ?? "")
        case .rename: return try await rename(name, to: Pasted.name(request.newName ?? ""))
        case .setAddresses:
            try await context.store.change { try $0.setAddresses(of: name, to: addresses) }
            let list = HumanFormat.list(addresses.map(\.description))
            let result =
                "\(name ?? "This home") " + (list.isEmpty ? "now has no address." : "is now dialed at \(list).")
            guard context.links.linked?.others.contains(where: \.getsCredentials) == true,
                let problem = await sharedNames().problem(with: addresses)
            else { return .init(message: result) }
            return .init(message: "\(result) But \(problem)")
        }
    }

    /// Prefers the connectors to the stored names, which lack a name that the owner has just added.
    private func sharedNames() async -> SharedNames {
        let view = context.view
        let names = await context.daemon.jobs.first((any ConnectorManager).self)?.fetchHostNames()
        return SharedNames(names ?? view.node?.records.names(for: VisitorNames.tunneledKey) ?? [])
    }

    private func invite(_ request: HomeRequest, addresses: [HomeAddress]) async throws(HomeProblem)
        -> HomeRequest.Output
    {
        let lifetime = request.seconds ?? HomeRequest.defaultLifetime
        guard (1...HomeRequest.maxLifetime).contains(lifetime) else {
            throw .other("A code can be valid for 1 s to 7 days.")
        }
        guard await waitUntil({ !isJoining }) else {
            throw .other(
                "Nothing was changed, because this home hasn't yet got the settings of the home that it joined. Try again "
                    + "when `bramble home list` shows that one as reachable. If it is gone for good, first leave: run "
                    + "`bramble home remove` with this home's own name.")
        }
        let role: Home.Role =
            request.followsOnly != true
            ? .full : request.sharesCredentials == true ? .followerWithCredentials : .follower
        let invitation = Invitation(
            secret: InvitationSecret(HomeStore.randomBytes(InvitationSecret.size)),
            name: Pasted.name(request.name ?? ""),
            role: role,
            guestAddresses: try Self.parse(request.theirAddresses), createdAt: SettingsProposal.now, lifetime: lifetime)
        let code = try await context.store.change { try $0.invite(invitation, addresses: addresses) }
        context.logger.notice("the home \"\(invitation.name)\" was invited")
        var reply = HomeRequest.Output()
        reply.invitationCode = code.text
        if let address = (code.addresses + invitation.guestAddresses).first(where: { $0.ip?.isPublic == false }) {
            reply.message =
                "\(address) is a private address, so it only works within one network or VPN. For a link over the "
                + "Internet, withdraw this code and invite again with a public address or name."
        } else if role != .follower,
            let problem = await sharedNames().problem(with: code.addresses + invitation.guestAddresses)
        {
            reply.message =
                "With this code, the link will break. \(problem) Add a second tunnel with "
                + "`bramble tunnel add this-home`, and invite again with its hostname. That needs no open port."
        }
        return reply
    }

    /// Whether this home would have nothing to give to a home that it invites.
    private var isJoining: Bool {
        guard let own = context.links.linked?.own, !own.isRemoved, !own.followsOnly,
            let settings = context.view.node?.settings
        else { return false }
        return SettingRegisters(settings).isJoining(own)
    }

    private func join(_ code: InvitationCode, addresses: [HomeAddress]) async throws(HomeProblem) -> HomeRequest.Output
    {
        try await HomeJoiner(context: context, code: code).join(addresses: addresses)
        context.logger.notice("this home has joined \(code.inviterName) as \(code.name)")
        let key = RecordKey.link(to: HomeID(publicKey: code.inviterKey))
        let isUp = await waitUntil { context.view.node?.records[key]?.isReachable == true }
        let state = isUp ? "The sites and settings are on their way." : "The link isn't up yet."
        return .init(
            message: "This home has joined \"\(code.inviterName)\", and is called \"\(code.name)\". \(state) "
                + "`bramble home list` shows more.")
    }

    private func rename(_ name: String?, to newName: String) async throws(HomeProblem) -> HomeRequest.Output {
        let oldName = name ?? context.links.linked?.own.name ?? Home.defaultName
        try await context.store.change { try $0.rename(name, to: newName) }
        let ingress = context.view.configuration.ingress
        let isInSettings =
            oldName != newName && (ingress.preferredHomes.contains(oldName) || ingress.homeNames[oldName] != nil)
        let advice =
            " [dns] still has the old name, which no longer applies. Change it with `sudo bramble config edit`."
        return .init(message: "\(name ?? "This home") is now called \(newName)." + (isInSettings ? advice : ""))
    }

    private func remove(_ name: String) async throws(HomeProblem) -> HomeRequest.Output {
        let settings = context.view.node?.settings ?? SettingsStore()
        let linked = context.links.linked.flatMap { $0.others.isEmpty ? nil : $0 }
        let credentials = linked.map { SharedCredentials(settings, own: $0.own.id).all } ?? []
        guard let home = try await context.store.change({ try $0.remove(name) }) else {
            return .init(message: "The invitation for \(name) is withdrawn.")
        }
        context.logger.notice("the home \"\(name)\" was removed")
        context.daemon.events.record(.home, "\"\(name)\" was removed from the linked homes.", level: .info)
        let isOwn = context.links.linked?.own.id == home.id
        let isTold = await waitUntil { context.links.linked?.list[home.id]?.membership == .removalConfirmed }
        let text =
            switch (isOwn, isTold) {
            case (true, true): "This home has left, and serves on alone."
            case (true, false):
                "This home has left, and serves on alone. The other homes may not know yet: run "
                    + "`bramble home remove \(name)` there too."
            case (false, true): "\(name) is removed. It knows that, and serves on alone."
            case (false, false): "\(name) is removed. It can't be reached now, and is told when it connects."
            }
        return .init(
            message: ([text] + Self.advice(on: credentials, afterRemoving: home, isOwn: isOwn)).joined(separator: " "))
    }

    /// Says which credentials a removed home stops using, and which it keeps.
    private static func advice(on credentials: [SharedCredentials.Credential], afterRemoving home: Home, isOwn: Bool)
        -> [String]
    {
        let usable = home.getsCredentials ? credentials : []
        let dropped = HumanFormat.list(usable.filter { $0.author != home.id }.map { "\($0.secret)" })
        let kept = HumanFormat.list(usable.filter { $0.author == home.id }.map { "\($0.secret)" })
        var advice: [String] = []
        if !dropped.isEmpty {
            let undo = isOwn ? " `bramble config history` has that change, and `config undo` takes it back." : ""
            advice.append("It stops using what it got from other homes: \(dropped).\(undo)")
        }
        if !kept.isEmpty {
            advice.append(
                "It goes on using what was set in it, and so do the other homes: \(kept). Remove or replace that on "
                    + "one side, or both take the same visitors.")
        }
        if !isOwn {
            advice.append(
                "It still knows all that it had, so change the passwords and credentials if you don't trust it.")
        }
        return advice
    }

    private func waitUntil(_ condition: () -> Bool) async -> Bool {
        let deadline = ContinuousClock.now + Self.confirmationTimeout
        while !condition() {
            guard ContinuousClock.now < deadline, await sleepUnlessCancelled(.milliseconds(50)) else { return false }
        }
        return true
    }

    private static func parse(_ texts: [String]?) throws(HomeProblem) -> [HomeAddress] {
        let addresses = (texts ?? []).compactMap { HomeAddress($0) }
        guard addresses.count == texts?.count ?? 0, addresses.count <= Home.maxAddressCount else {
            throw .invalidAddress
        }
        return addresses
    }
}
