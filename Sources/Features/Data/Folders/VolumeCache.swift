internal import LinuxPlatform
internal import Wire

/// Keeps a volume at its size, and remembers its listing, so that an idle folder needs no helper.
struct VolumeCache {
    let volume: FolderVolume
    /// Why the volume can't be made or enlarged.
    private(set) var roomProblem: String?
    /// The last listing, and the count of outside changes that it includes.
    private var listing: (copy: FolderCopy, changes: Int)?
    /// The size that the volume was last asked for, and when to ask again after a failure.
    private var reserved: (bytes: UInt64, retry: Instant?)?
    private var failures = 0

    private static let retryInterval = Duration.seconds(15)
    private static let maxFailures = 3

    init(_ volume: FolderVolume) { self.volume = volume }

    mutating func invalidate() { listing = nil }

    /// Returns nil after a failure that may pass, such as a busy helper.
    /// - Parameter needsVolume: Whether to make a volume if there is none.
    mutating func copy(maxBytes: UInt64, needsVolume: Bool, changes: Int) async -> FolderCopy? {
        let now = MonotonicClock.now()
        let retry = now.advanced(by: Self.retryInterval)
        if needsVolume || listing?.copy.freeBytes != nil || listing?.copy.problem != nil,
            reserved?.bytes != maxBytes || reserved?.retry.map({ now >= $0 }) == true
        {
            (reserved, listing, roomProblem) = ((maxBytes, nil), nil, nil)
            do throws(DataFailure) { try await volume.call("reserve", maxBytes) } catch {
                (reserved, roomProblem) = (
                    (maxBytes, retry), "The folder of \(volume.app) gets no room here: \(error.reason)."
                )
            }
        }
        if let listing, listing.changes == changes { return listing.copy }
        do throws(DataFailure) {
            (listing, failures) = ((try await volume.list(maxBytes: maxBytes), changes), 0)
        } catch {
            failures += 1
            guard failures > Self.maxFailures else { return nil }
            reserved = (maxBytes, retry)
            listing = (FolderCopy(problem: "The folder of \(volume.app) can't be read: \(error.reason)."), changes)
        }
        return listing?.copy
    }
}
