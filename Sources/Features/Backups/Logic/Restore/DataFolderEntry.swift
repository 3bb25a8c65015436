public import Releases

/// What a name in the plain tar of a data folder stands for.
///
/// The tar may have the paths of a running system (`var/lib/bramble`, `var/lib/private/bramble-app`), those of a card's
/// data partition (`bramble` and `apps`, also below `data`), or the data folder under any other name.
public enum DataFolderEntry: Hashable, Sendable {
    /// A file of a release, or a manifest, with the hash of its content.
    case object(ObjectID)
    /// A small file that a restore may need, such as `shared` or `bramble.toml`.
    case file
    /// Something in the folder of an app, which is the first `depth` components. Below the data folder, that is the
    /// app's program and not its state; the caller knows which once it has found the data folder.
    case app(String, depth: Int)

    /// The max number of components before the names that are known.
    private static let maxDepth = 8
    private static let fileNames: Set = [
        "bramble.toml", "bramble.toml.last", "identity", "lease", "settings", "shared", "inventory", "recovering",
        "events", "files.last",
    ]

    /// Classifies the components of a name; nil if a restore doesn't need the entry.
    public init?(_ path: [String]) {
        guard !path.contains("..") else { return nil }
        if let depth = Self.appsDepth(in: path) {
            guard path.count > depth, Self.isAppName(path[depth]) else { return nil }
            self = .app(path[depth], depth: depth + 1)
            return
        }
        let store = path.prefix(Self.maxDepth).lastIndex(of: "store").map { Array(path[($0 + 1)...]) } ?? []
        if store.count == 3 && store[0] == "objects"
            || store.count == 2 && ["releases", "release-copies"].contains(store[0])
        {
            guard let id = ObjectID(store.dropFirst().joined()) else { return nil }
            self = .object(id)
        } else if store == ["format"] || store == ["format.copy"] || store == ["active"]
            || path.count <= Self.maxDepth
                && Self.fileNames.contains(where: { path.last == $0 || path.last == $0 + ".copy" })
        {
            self = .file
        } else {
            return nil
        }
    }

    /// Returns how many components name the folder with a folder for each app.
    private static func appsDepth(in path: [String]) -> Int? {
        if let index = path.prefix(maxDepth).firstIndex(of: "bramble-app"), !path[..<index].contains("site") {
            return index + 1
        }
        return path.first == "apps" ? 1 : path.starts(with: ["data", "apps"]) ? 2 : nil
    }

    /// Whether a name has 1 to 63 lower-case letters, digits and hyphens, and starts with no hyphen.
    public static func isAppName(_ name: String) -> Bool {
        (1...63).contains(name.utf8.count) && !name.hasPrefix("-")
            && name.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || $0 == 0x2D }
    }
}
