/// A category of faults in a campaign. The raw values are the names for `--faults`.
package enum FaultKind: String, CaseIterable, Sendable {
    // Link conditions.
    case loss, delay, duplication, reordering, replay, queues
    // Connectivity.
    case oneway, partition, partial, clog
    // Processes and their machines.
    case slow, hang, crash, power, disk, card, clock, address, lifelines, stop
    // Operators, local failures and attackers.
    case drain, sickness, keys, forgery
    // The site and the replicated records.
    case publish, rollback, full, damage, service
    // The cluster's settings.
    case set, protect, undo, file
    // The order of changes.
    case sites, tokens, date, outdated

    /// The description in `--help`.
    package var explanation: String {
        switch self {
        case .loss: "up to 60 % of the datagrams are lost"
        case .delay: "datagrams take up to 60 ms, each its own time"
        case .duplication: "up to 30 % arrive twice"
        case .reordering: "up to 30 % are overtaken by later ones"
        case .replay: "some are sent again seconds later, by an attacker who recorded them"
        case .queues: "no more than a few are under way at once"
        case .oneway: "one node is not heard by another, which it hears"
        case .partition: "two groups do not hear each other"
        case .partial: "two nodes do not hear each other, and others hear both"
        case .clog: "what is under way is held back, and then comes at once"
        case .slow: "a process gets the processor for moments only"
        case .hang: "a process stands still, and goes on"
        case .crash: "a process is killed, and started again"
        case .power: "a machine loses its power, and gets it back"
        case .disk: "a machine loses its power and its disk"
        case .card: "a node is started from a copy of another's card"
        case .clock: "a monotonic clock leaps ahead"
        case .address: "a node gets another address"
        case .lifelines: "connections break although both processes run"
        case .stop: "a process ends as asked, and is started again"
        case .drain: "a node is taken out of service, and put back"
        case .sickness: "a node can't serve, and can again"
        case .keys: "the cluster's key is rotated"
        case .publish: "somebody publishes another site"
        case .full: "a disk has no room left, and has again"
        case .damage: "a power cut damages what a disk has of the site"
        case .service: "a node is taken out of service from another one while it's off, and put back so"
        case .rollback: "somebody goes back to an earlier release"
        case .set: "somebody sets a setting, or unsets it"
        case .protect: "somebody protects a path, or removes its protection"
        case .undo: "somebody makes a change that a node refuses, or that is undone"
        case .file: "a node is killed, its file is edited, and it is started again"
        case .sites: "somebody publishes a hosted site, or removes it"
        case .tokens: "somebody creates a token, or revokes one"
        case .date: "wall clocks are unset, or far in the future"
        case .outdated: "a card misses changes and then runs alone; the others start in any order"
        case .forgery: "somebody without the key changes what was heard, and sends it"
        }
    }

    /// The smallest cluster in which this fault can occur.
    package var minNodes: Int {
        switch self {
        case .partial: 3
        case .oneway, .partition, .clog, .card, .lifelines, .service, .outdated: 2
        default: 1
        }
    }

    /// The counter that proves that this fault occurred.
    var counterKeyPath: KeyPath<FaultCounters, Int> {
        switch self {
        case .loss: \.lost
        case .delay: \.delayed
        case .duplication: \.duplicated
        case .reordering: \.heldBack
        case .replay: \.replayed
        case .queues: \.overflowed
        case .oneway: \.cutOneWay
        case .partition: \.cutByFullPartition
        case .partial: \.cutByPartialPartition
        case .clog: \.clogged
        case .slow: \.stalls
        case .hang: \.resumes
        case .crash: \.kills
        case .power: \.powerCuts
        case .disk: \.restartsWithoutDisk
        case .card: \.diskClones
        case .clock: \.clockJumps
        case .address: \.addressChanges
        case .lifelines: \.lifelinesBroken
        case .stop: \.stops
        case .drain: \.drains
        case .sickness: \.healthFailures
        case .keys: \.rotations
        case .forgery: \.forged
        case .publish: \.publications
        case .rollback: \.rollbacks
        case .full: \.fullDisks
        case .damage: \.corruptions
        case .service: \.remoteDrains
        case .set: \.settingChanges
        case .protect: \.protectionChanges
        case .undo: \.badChanges
        case .file: \.fileEdits
        case .sites: \.siteChanges
        case .tokens: \.tokenChanges
        case .date: \.wrongClocks
        case .outdated: \.unplugs
        }
    }
}
