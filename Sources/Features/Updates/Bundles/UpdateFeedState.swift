internal import ControlAPI
internal import Settings
internal import Updates

/// What the worker has found at `[update] from`. It is a job state in JSON, so all nodes can report it, and the next
/// worker can go on. New fields must be optional.
struct UpdateFeedState: Codable, Hashable, Sendable {
    /// A bundle for the hardware of a card. Its URL isn't stored, because it may expire.
    struct Offer: Codable, Hashable, Sendable {
        let version: String
        let compatible: String
        let digest: String
        /// Why the update helper has refused it. It isn't downloaded again without a command.
        var refusal: String?
    }

    /// The key of this state.
    static let key = "update-feed"
    /// The max number of offers, so that the state fits into a record.
    static let maxOffers = 2

    /// A hash of the URL.
    let source: String
    /// Whether a look has succeeded.
    var hasLooked = false
    /// When that last was, as `WallClock.localSeconds`.
    var localTime: Int64?
    var offers: [Offer] = []
    /// How many tries in a row have failed.
    var failures = 0
    /// Why the last one has failed, in full sentences.
    var problem: String?

    /// Decodes the state for a URL. That of another URL, or one that can't be read, counts as none.
    init(_ bytes: [UInt8]?, url: String) {
        let blank = Self(source: String(SharedFile.digest(of: Array(url.utf8)).prefix(16)))
        let stored = bytes.flatMap { try? JSONCoding.decode(Self.self, from: $0) }
        self = stored.flatMap { $0.source == blank.source ? $0 : nil } ?? blank
    }

    private init(source: String) { self.source = source }

    /// The stored form.
    var bytes: [UInt8] { (try? JSONCoding.encode(self)) ?? [] }

    /// Returns the offer that the cluster needs, unless it is blocked or was refused.
    func available(under policy: FeedPolicy) -> (version: SystemVersion, offer: Offer)? {
        needed(under: policy).first { $0.offer.refusal == nil }
    }

    /// Returns why a bundle that the cluster needs was refused.
    func refusal(under policy: FeedPolicy) -> String? { needed(under: policy).compactMap(\.offer.refusal).first }

    private func needed(under policy: FeedPolicy) -> [(version: SystemVersion, offer: Offer)] {
        offers.compactMap { offer in SystemVersion(offer.version).map { (version: $0, offer: offer) } }
            .filter { policy.blocked[$0.version] == nil && policy.needs($0.version, for: $0.offer.compatible) }
    }
}
