/// A file that belongs into a mirror's bucket.
struct MirrorFile: Hashable, Sendable {
    /// The key, without the mirror's prefix.
    let key: String
    /// The file's index in its release.
    let position: Int
    /// The size in bytes.
    let size: UInt64
    /// The hash of the content and of all else that decides on the headers.
    let version: UInt64
    /// Whether it leads visitors to other files: a page, a feed or a sitemap.
    let isPage: Bool
}

/// The steps that make a bucket equal to a release, in the order of the properties.
struct MirrorPlan: Sendable {
    /// The keys of objects that visitors must not get. Those that the mirror has written are deleted first.
    private(set) var withheld: [String] = []
    /// The keys of files that are in the bucket, in an unknown version.
    private(set) var unverified: [String] = []
    /// The keys of objects that the release lacks. Those that the mirror has written are deleted last.
    private(set) var obsolete: [String] = []
    private let files: [MirrorFile]

    /// Compares the files of a release with a listing, which `inventory` has adopted.
    /// - Parameters:
    ///   - files: What belongs into the bucket; nil if that is unknown, so that only withheld objects go.
    ///   - keys: The keys of the listing.
    ///   - inventory: What is known about the objects.
    ///   - isWithheld: Whether visitors must not get a key that `files` lacks.
    init(
        files: [MirrorFile]?, keys: some Sequence<String>, inventory: MirrorInventory, isWithheld: (String) -> Bool
    ) {
        self.files = files ?? []
        let wanted = Set(self.files.lazy.map { inventory.id(of: $0.key) })
        for key in keys {
            if wanted.contains(inventory.id(of: key)) {
                if inventory.origin(of: key) == .unknown { unverified.append(key) }
            } else if isWithheld(key) {
                withheld.append(key)
            } else if files != nil, inventory.origin(of: key) != .foreign {
                obsolete.append(key)
            }
        }
    }

    /// Returns the files to send, in stages of which each must end before the next begins: new assets, changed assets,
    /// new pages and changed pages. So what visitors know changes only after what it needs is there.
    func uploads(given inventory: MirrorInventory) -> [[MirrorFile]] {
        var stages = [[MirrorFile]](repeating: [], count: 4)
        for file in files {
            let origin = inventory.origin(of: file.key)
            guard origin != .own(version: file.version) else { continue }
            stages[(file.isPage ? 2 : 0) + (origin == nil ? 0 : 1)].append(file)
        }
        return stages.filter { !$0.isEmpty }
    }
}
