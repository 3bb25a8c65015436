public import ClusterState
public import Wire

/// The `CardState` and `StateBackups` records of all cards, and the changes that span several of them.
public struct CardRecords: Hashable, Sendable {
    var cards: [NodeID: CardState] = [:]
    var backups: [NodeID: StateBackups] = [:]

    /// Reads the records.
    public init(_ records: SharedRecords) {
        for (id, card) in records.cardStates { (cards[id], backups[id]) = (card, records[StateBackups.key(id)]) }
    }

    /// Writes the records that `change` modifies.
    public static func update(_ replica: inout RecordReplica, _ change: (inout Self) -> Void) {
        let old = Self(replica.records)
        var new = old
        change(&new)
        for id in Set(old.cards.keys).union(new.cards.keys).sorted() {
            if new.cards[id] != old.cards[id] { replica.write(new.cards[id], to: CardState.key(id)) }
            if new.backups[id] != old.backups[id] { replica.write(new.backups[id], to: StateBackups.key(id)) }
        }
    }

    /// Records what a node has found on its card.
    /// - Parameters:
    ///   - folders: The IDs of the state folders with and without files, by app. An unknown ID is empty.
    ///   - apps: The apps whose state is backed up.
    ///   - present: The running members, whose records are left alone.
    ///   - lossID: A random ID for the record of what has vanished.
    public mutating func observe(
        _ folders: (used: [String: String], empty: [String: String]), of apps: Set<String>, on node: NodeID,
        name: String, present: Set<NodeID>, lossID: NodeID
    ) {
        // One open loss for each folder bounds the number of records and pinned backups.
        let watched = apps.subtracting(cards.values.filter { $0.origin == node }.flatMap(\.apps))
        let vanished = (cards[node]?.folders ?? [:]).filter { app, id in
            // An app may empty its own folder.
            let current = folders.used[app] ?? folders.empty[app]
            return watched.contains(app) && !id.isEmpty && current != id && current != ""
        }
        if let loss = CardState(name: name, folders: vanished, origin: node) {
            (cards[lossID], backups[lossID]) = (loss, backups[node])
        }
        cards[node] = CardState(name: name, folders: folders.used.filter { apps.contains($0.key) })

        // A folder is back, or the node has a new ID. A cloned card has the same folder IDs, but another name.
        for (id, card) in cards.sorted(by: { $0.key < $1.key }) where id != node && !present.contains(id) {
            let found = card.apps.filter { card.folders[$0] == folders.used[$0] && folders.used[$0] != "" }
            guard !found.isEmpty, card.origin == node || card.name == name else { continue }
            backups[node] = backups[node] ?? backups[id]
            remove(found, from: id)
        }
    }

    /// Forgets the ID of a folder that is about to be replaced or deleted on request, so that this is no loss.
    public mutating func expectChange(of app: String, on node: NodeID) {
        guard let card = cards[node], card.folders[app] != nil else { return }
        cards[node] = CardState(name: card.name, folders: card.folders.merging([app: ""]) { $1 })
    }

    /// Adds a backup's records of the state that isn't among its `states`, so that earlier backups stay pinned.
    public mutating func restore(_ saved: Self, except states: [RestoredState]) {
        for (id, card) in saved.cards where cards[id] == nil {
            guard let missing = card.removing(states.first { $0.source == id }?.apps ?? []) else { continue }
            (cards[id], backups[id]) = (missing, saved.backups[id])
        }
    }

    /// Takes apps out of a record, because their state is back.
    public mutating func remove(_ apps: [String], from id: NodeID) { cards[id] = cards[id]?.removing(apps) }
}
