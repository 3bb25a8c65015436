internal import FeatureKit
internal import Wire

/// Follows the home's public IPv4 address with as few requests as possible.
///
/// Each check asks one of the sources that agreed on the address, in turn. Only if that one doesn't confirm it are all
/// asked, and the address changes only if two agree. So no single source can change it or hide a change.
struct PublicAddressFinder: Sendable {
    /// Asks one source; nil if it doesn't answer.
    typealias Lookup = @Sendable (AddressSource) async -> AddressObservation?

    /// The sources to ask. After a change, the next check asks all of them.
    var sources: [AddressSource] { didSet { if sources != oldValue { rotation = [] } } }
    /// The last address on which the sources agreed. It stays while they don't answer or disagree.
    private(set) var address: IPAddress?
    /// The answers from the last time that all sources were asked.
    private(set) var observations: [AddressObservation] = []
    /// The sources that agreed on `address`, the next one to ask first; empty while there is no agreement.
    private var rotation: [AddressSource] = []
    /// The number of checks in a row in which servers answered, but didn't agree.
    private var inconclusiveChecks = 0

    /// Creates a finder that knows no address yet.
    init(sources: [AddressSource]) { self.sources = sources }

    /// Whether the last check has confirmed `address`.
    var isConfirmed: Bool { !rotation.isEmpty }

    /// How many check intervals to wait until the next check: more before a web server is asked, and as a backoff.
    var intervalsUntilNextCheck: Int {
        rotation.first?.isEcho == true ? 2 : 1 << min(max(inconclusiveChecks - 1, 0), 3)
    }

    /// Checks the address once.
    mutating func check(using lookup: @escaping Lookup) async {
        if let next = rotation.first, await lookup(next)?.address == address {
            rotation = rotation.dropFirst() + [next]
            return
        }
        observations = await Self.ask(sources.filter { !$0.isEcho }, using: lookup)
        if observations.agreedAddress == nil { observations += await Self.ask(sources.filter(\.isEcho), using: lookup) }
        guard let agreed = observations.agreedAddress else {
            rotation = []
            // While the line is down, no server gets a request, and the new address should be found soon after.
            inconclusiveChecks = observations.contains { $0.server != nil } ? inconclusiveChecks + 1 : 0
            return
        }
        (address, inconclusiveChecks) = (agreed, 0)
        // What a linked home has seen is as old as the link.
        rotation = observations.filter { $0.address == agreed && $0.source != .linkedHome }.map(\.source)
    }

    /// Asks the sources concurrently, and returns the answers in their order.
    private static func ask(_ sources: [AddressSource], using lookup: @escaping Lookup) async -> [AddressObservation] {
        await sources.concurrentMap(lookup).compactMap { $0 }
    }
}
