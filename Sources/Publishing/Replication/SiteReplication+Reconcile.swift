internal import Releases
internal import Wire

/// The conclusions: what is to be served, and who is behind.
extension SiteAgreement {
    /// How long nobody may have all of a release: its publisher may be back.
    private static let orphanTime = Duration.seconds(5)
    /// How long a node that has all of a later release may take to change over, before it counts as behind.
    private static let switchTime = Duration.seconds(2)
    /// How long the nodes' own sites may differ: some may not have been read yet.
    private static let settlingTime = Duration.seconds(3)

    /// Draws all conclusions. Called whenever something has happened.
    mutating func settle(at now: Instant) -> [Action] {
        var actions: [Action] = []
        lookAt = nil
        forgetRemovals()
        compareRecords(at: now, into: &actions)
        launchSites(at: now, into: &actions)
        chooseGoal(at: now, into: &actions)
        publishOwn(at: now, into: &actions)
        fetch(at: now, into: &actions)
        keep(at: now, into: &actions)
        changeOver(at: now, into: &actions)
        noteBehind(at: now, into: &actions)
        isAhead = !isBehind && served.map(isLacking) ?? false
        serveHosts(into: &actions)
        collect(at: now, into: &actions)
        showDrafts(into: &actions)
        speak(at: now, into: &actions)
        return actions
    }

    /// All that is known of a release.
    func known(_ edition: Edition) -> PublishedRelease {
        goal.flatMap { $0.edition == edition ? $0 : nil } ?? list.releases.first { $0.edition == edition }
            ?? PublishedRelease(edition)
    }

    mutating func look(at instant: Instant) { lookAt = min(lookAt ?? instant, instant) }

    /// The highest release that another node has whole.
    private var best: PublishedRelease? {
        var best: PublishedRelease?
        for (_, _, standing) in standings {
            if let goal = standing.goal, standing.has(goal.edition), best.map({ $0.edition < goal.edition }) ?? true {
                best = goal
            }
            // It serves one and gets another.
            guard let served = standing.served, served != standing.goal?.edition else { continue }
            if best.map({ $0.edition < served }) ?? true { best = known(served) }
        }
        return best
    }

    private mutating func chooseGoal(at now: Instant, into actions: inout [Action]) {
        let best = best
        if let best, goal.map({ $0.edition < best.edition }) ?? true {
            orphanedSince = nil
            return replaceGoal(with: best, isHere: false, at: now, into: &actions)
        }
        guard let goal, goal.edition != served, !isHere, best?.edition != goal.edition,
            !held.contains(goal.edition.release),
            !standings.contains(where: { $0.standing.holds(goal.edition.release) })
        else { return orphanedSince = nil }
        let since = orphanedSince ?? now
        orphanedSince = since
        let end = since.advanced(by: Self.orphanTime)
        guard end <= now else { return look(at: end) }
        orphanedSince = nil
        actions.append(.tell(.abandoned(goal)))
        let before = served.map(known)
        let isLater = best.map { best in before.map { $0.edition < best.edition } ?? true } ?? false
        self.goal = isLater ? best : before
        (stage, fetching, goalSince) = (isLater ? .fetching(nil) : .ready, nil, now)
    }

    /// Whether all of the goal is on this node's disk.
    var isHere: Bool { stage == .ready || stage == .noting }

    mutating func replaceGoal(
        with new: PublishedRelease, isHere: Bool, at now: Instant, into actions: inout [Action]
    ) {
        // It was published here, and another one goes before it: nothing of it is lost. It has no number, for no visitor ever saw it.
        if let goal, goal.edition != served, goal != switchingTo, goal.edition.publisher == node, self.isHere {
            note(goal.brought, into: &actions)
            actions.append(.tell(.overtaken(goal, by: new)))
        }
        (goal, goalSince, mostReadySince) = (new, now, nil)
        (stage, fetching) = (isHere ? .noting : .fetching(nil), nil)
    }

    /// Has the shell fetch the goal from those who have it.
    private mutating func fetch(at now: Instant, into actions: inout [Action]) {
        if case .stuck(_, let until) = stage {
            guard until <= now else { return look(at: until) }
            (stage, fetching) = (.fetching(nil), nil)
        }
        guard let goal, case .fetching = stage, fetching != goal.edition else { return }
        // Who of them fails on the way is the shell's business: that all have failed is told here.
        let others = standings.filter(\.peer.member.isAlive)
        let sources = others.filter {
            $0.standing.has(goal.edition) || $0.standing.holds(goal.edition.release)
        }.map(\.node)
        (fetching, collecting.release) = (goal.edition, nil)
        actions.append(.fetch(goal, sources: sources, receivers: others.map(\.node).filter { !sources.contains($0) }))
    }

    /// Where the nodes have different sites of their own, one of them publishes its site: the leader, if it has more than the page
    /// that came with the package.
    private mutating func publishOwn(at now: Instant, into actions: inout [Action]) {
        guard served == nil, goal == nil, let own, !own.isPackaged else { return differsSince = nil }
        let theirs = standings.filter(\.peer.member.isAlive).map { (node: $0.node, own: $0.standing.own) }
        let release = own.release.edition.release
        guard theirs.contains(where: { $0.own?.release.edition.release != release }) else { return differsSince = nil }
        let since = differsSince ?? now
        differsSince = since
        let end = since.advanced(by: Self.settlingTime)
        guard end <= now else { return look(at: end) }
        var candidates = [(node: node, own: own)]
        for (node, theirs) in theirs { if let theirs { candidates.append((node, theirs)) } }
        // One that was off while its former cluster published has an old page, whether it leads or not.
        let latest = candidates.filter { one in
            !one.own.isPackaged && !candidates.contains { one.own.isOlder(than: $0.own) }
        }.map(\.node)
        guard (latest.first { $0 == leader } ?? latest.min()) == node else {
            return look(at: now.advanced(by: Self.settlingTime))
        }
        let new = own.release.renumbered(highestNumber + 1, by: node)
        actions.append(.tell(.chosen(new)))
        replaceGoal(with: new, isHere: true, at: now, into: &actions)
    }

    /// Has what is new kept. That the goal is noted there makes it ready: a power cut in the middle of the change then leaves no
    /// doubt.
    private mutating func keep(at now: Instant, into actions: inout [Action]) {
        let state = state
        if let due = disk.retryAt, due > now {
            look(at: due)
        } else if state != disk.asked || disk.retryAt != nil {
            (disk.asked, disk.retryAt) = (state, nil)
            disk.number += 1
            actions.append(.store(state.encoded, number: disk.number))
        }
        if stage == .noting, switchingTo == nil, disk.stored == disk.number { stage = .ready }
    }

    // MARK: - Who is behind

    /// Whether others have a later release, or any at all where this node has the page that came with the package.
    private var isOvertaken: Bool {
        // Who has just joined another cluster does not know its records yet, but sees that it has a site.
        if lineage.origin == 0, peers.values.contains(where: { $0.standing?.served != nil }) {
            return served == nil
        }
        // Also by one that can't serve, is out of service or may be dying: no old page comes back as long as somebody who is
        // there has the later one, whether this node can get it or not.
        return standings.contains { other in
            if let theirs = other.standing.served { return served.map { $0 < theirs } ?? true }
            guard served == nil, let theirs = other.standing.own, !theirs.isPackaged else { return false }
            return own.map { $0.isPackaged || $0.isOlder(than: theirs) } ?? true
        }
    }

    /// Whether a member that lives can't serve this release, nor a later one.
    private func isLacking(_ edition: Edition) -> Bool {
        standings.contains { other in
            other.peer.member.isAlive && !other.standing.has(edition)
                && other.standing.served.map { $0 < edition } ?? true
        }
    }

    private mutating func noteBehind(at now: Instant, into actions: inout [Action]) {
        overtakenSince = isOvertaken ? overtakenSince ?? now : nil
        var isBehind = overtakenSince != nil
        // One that has answered nobody so far has nothing but an old page until then.
        if let overtakenSince, switchingTo != nil, !self.isBehind {
            let end = overtakenSince.advanced(by: Self.switchTime)
            isBehind = end <= now
            if !isBehind { look(at: end) }
        }
        guard isBehind != self.isBehind else { return }
        self.isBehind = isBehind
        actions.append(.tell(.behind(isBehind)))
    }
}
