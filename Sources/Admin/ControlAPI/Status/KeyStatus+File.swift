public import NodeCore
public import Wire

extension KeyStatus {
    /// The warning for a configuration file whose keys have all been dropped.
    public static let droppedFileKeyWarning =
        "bramble.toml has a cluster key that was dropped. This node has the newer one on its disk, but a card made "
        + "from this file can't join. Put the line that `sudo bramble key show` prints into [cluster], on every node."

    /// Compares the configuration file's keys with `ring`: `current`, `behind` or `dropped`.
    public static func fileStatus(of file: SealingKeys, in ring: KeyRing) -> String {
        let status = ring.applying(file: file).status
        guard status == .behind else { return "current" }
        return file.keys.contains { key in ring.entries.contains { $0.key == key } } ? "behind" : "dropped"
    }
}
