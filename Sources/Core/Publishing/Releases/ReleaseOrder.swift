internal import ClusterState
internal import Releases
internal import Wire

/// Orders the editions of one site by their stamps.
///
/// Older versions write no stamps, and serve the highest number. The stamps of their editions are estimated here, and an
/// edition that wins against a higher number is renumbered.
struct ReleaseOrder: Hashable, Sendable {
    /// The numbered editions, lowest first.
    private let releases: [PublishedRelease]
    private var stamps: [Edition: CausalStamp] = [:]

    /// - Parameter known: Editions in any order. They may repeat, with and without their stamp.
    init(_ known: [PublishedRelease]) {
        let unique = Dictionary(known.filter { $0.edition.number > 0 }.map { ($0.edition, $0) }) {
            ($0.stamp?.time.rawValue ?? 0, $0.time) < ($1.stamp?.time.rawValue ?? 0, $1.time) ? $1 : $0
        }
        releases = unique.values.sorted { $0.edition < $1.edition }
        for (index, release) in releases.enumerated() {
            let isRepeated = {
                known.contains { $0.edition < release.edition && $0.edition.release == release.edition.release }
            }
            // A rollback keeps the time of the first publication.
            stamps[release.edition] = release.stamp ?? estimate(index, hasOwnTime: release.isTimeKnown && !isRepeated())
        }
    }

    /// An older version's edition follows the edition before it, unless that number exists twice: then the cluster was
    /// split, and its author only knew the side without stamps.
    private func estimate(_ index: Int, hasOwnTime: Bool) -> CausalStamp? {
        let release = releases[index]
        guard !release.edition.isAnonymous else { return nil }
        let lower = releases[..<index].filter { !$0.edition.isAnonymous || $0.stamp != nil }
        let parents = lower.filter { $0.edition.number + 1 == release.edition.number }
        let knewAll = parents.isEmpty ? !hasOwnTime : parents.allSatisfy { $0.stamp != nil }
        let renumbered = Set(releases[index...].compactMap(\.stamp?.time))
        let known = lower.filter { other in
            other.stamp.map {
                knewAll && other.edition.number < release.edition.number && !renumbered.contains($0.time)
            } ?? true
        }
        return HybridClock(legacyNumber: release.edition.number, seconds: release.time)
            .stamp(after: known.map { self[$0.edition] })
    }

    /// An edition's stamp, estimated if it has none.
    subscript(edition: Edition) -> CausalStamp { stamps[edition] ?? CausalStamp(HybridTime(rawValue: 0)) }

    /// The stamps of all editions.
    var all: [CausalStamp] { releases.map { self[$0.edition] } }

    /// The edition that wins.
    var latest: PublishedRelease? { releases.max { precedes($0.edition, $1.edition) } }

    /// Returns the latest edition of each of the latest releases.
    func latest(_ count: Int) -> [PublishedRelease] {
        var ids = Set<ReleaseID>()
        return Array(
            releases.sorted { precedes($1.edition, $0.edition) }.filter { ids.insert($0.edition.release).inserted }
                .prefix(count))
    }

    /// Whether `right` wins over `left`.
    func precedes(_ left: Edition, _ right: Edition) -> Bool { (self[left].time, left) < (self[right].time, right) }

    /// Whether two editions are one publication under different numbers.
    func isSame(_ left: Edition, _ right: Edition) -> Bool {
        left.release == right.release && self[left].time == self[right].time
    }

    /// Returns a release under a number above those of the editions that it wins over. All nodes choose the same.
    func promoted(_ release: PublishedRelease) -> PublishedRelease {
        let (edition, stamp) = (release.edition, self[release.edition])
        let rival = releases.last { other in
            // A tie with an older version's edition would hide which of the two its next one follows.
            let isTied = other.edition.number == edition.number && other.stamp == nil && release.stamp != nil
            return self[other.edition].time < stamp.time
                && (other.edition > edition || isTied && !other.edition.isAnonymous)
        }
        return rival.map { release.renumbered($0.edition.number + 1, by: edition.publisher, stamp: stamp) } ?? release
    }

    /// The latest release of which the author of the highest edition didn't know, with its stamp.
    var unseen: PublishedRelease? {
        guard let top = releases.last else { return nil }
        let stamp = self[top.edition]
        var unseen = releases.filter {
            !stamp.includes(self[$0.edition]) && (top.stamp != nil || self[$0.edition].time > stamp.time)
        }.max { precedes($0.edition, $1.edition) }
        if let edition = unseen?.edition { unseen?.stamp = self[edition] }
        return unseen?.edition.release == top.edition.release ? nil : unseen
    }
}
