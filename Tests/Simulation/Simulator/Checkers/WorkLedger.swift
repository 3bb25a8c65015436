import ClusterState
import Publishing
import Wire

/// A model of what the owner has asked for and was told. It uses the network's time, and none of the nodes' stamps.
struct WorkLedger: Sendable {
    struct Entry {
        let work: Work
        let card: Card
        let began: Instant
        let clock: WallClock
        /// The cards of all hosts when the command began.
        let cards: [Card]
        /// The subject's values in the author's records when the command began.
        let known: Set<String>
        /// The values that the author may have known of when the change was made, also through other changes.
        var seen: Set<String> = []
        /// When the command or its process ended.
        var ended: Instant?
        /// The cards that were said to have stored the change.
        var holders: [Card] = []
    }

    /// A running host whose state has changed.
    struct Update {
        let card: Card
        let observation: WorkObservation
        /// The contents before; empty after a start.
        let previous: RecordContents
        /// The commands that have just ended.
        var ended: [Entry] = []
    }

    private(set) var entries: [Entry] = []
    private var last: [HostID: (bootCount: Int, observation: WorkObservation)] = [:]

    /// Records the new events of sites and tokens.
    mutating func updates(in world: some WorldView, at now: Instant) -> [Update] {
        world.hosts.compactMap { host in
            let observation = world.work(of: host)
            if let bootCount = last[host]?.bootCount, observation == nil || bootCount != world.bootCount(of: host) {
                last[host] = nil
                for index in openIndices(on: host) { entries[index].ended = now }
            }
            let before = last[host]?.observation
            guard let observation, observation != before else { return nil }
            last[host] = (world.bootCount(of: host), observation)
            var update = Update(
                card: world.card(of: host), observation: observation, previous: before?.contents ?? RecordContents())
            for event in observation.events.dropFirst(before?.events.count ?? 0) {
                if let entry = record(event, on: host, knowing: update.previous, in: world, at: now) {
                    update.ended.append(entry)
                }
            }
            // A hosted site's release is published when its rollout ends.
            for index in openIndices(on: host) {
                let work = entries[index].work
                guard let value = work.value, !update.previous[work.subject].contains(value) else { continue }
                let seen = closure(of: observation.contents[work.subject], work.subject)
                entries[index].seen.formUnion(seen)
            }
            return update
        }
    }

    /// Records an event, and returns the entry that it ends.
    @discardableResult
    mutating func record(
        _ event: WorkEvent, on host: HostID, knowing contents: RecordContents = RecordContents(),
        in world: some WorldView, at now: Instant
    ) -> Entry? {
        switch event {
        case .began(let work):
            let known = contents[work.subject]
            entries.append(
                Entry(
                    work: work, card: world.card(of: host), began: now, clock: world.wallClock(of: host),
                    cards: world.hosts.map(world.card), known: Set(known), seen: closure(of: known, work.subject)))
            return nil
        case .ended(let work, let names):
            guard let index = openIndices(on: host).first(where: { entries[$0].work == work }) else { return nil }
            entries[index].ended = now
            entries[index].holders = entries[index].cards.filter { names.contains($0.host.description) }
            return entries[index]
        }
    }

    /// Returns the changes that a card was said to have stored.
    func stored(on card: Card) -> [Entry] { entries.filter { $0.holders.contains(card) } }

    /// Returns the removals of a site, or the revocations of a token.
    func removals(of subject: Work.Subject) -> [Entry] {
        entries.filter { $0.work == Work(subject: subject, value: nil) }
    }

    /// Whether someone who knew of this release or token has asked to remove it.
    func isRemoved(_ work: Work) -> Bool {
        removals(of: work.subject).contains { work.value.map($0.seen.contains) == true }
    }

    /// Whether a release or a token is missing, and neither a removal nor the limit of its list explains that.
    func isMissing(_ work: Work, from contents: RecordContents) -> Bool {
        guard let value = work.value, !contents[work.subject].contains(value), !isRemoved(work) else { return false }
        let values = Set(entries.filter { $0.work.subject == work.subject }.compactMap(\.work.value))
        return values.count <= (work.subject == .site(nil) ? ReleaseList.maxReleases : HostedSites.maxReleases)
    }

    private func openIndices(on host: HostID) -> [Int] {
        entries.indices.filter { entries[$0].card.host == host && entries[$0].ended == nil }
    }

    private func closure(of values: [String], _ subject: Work.Subject) -> Set<String> {
        let sources = entries.filter { $0.work.subject == subject && $0.work.value.map(values.contains) == true }
        return Set(values + sources.flatMap(\.seen))
    }
}
