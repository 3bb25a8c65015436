/// What a node goes by when its configuration file is no good: what the file said when it was good last. A typing error on the
/// card must not take a node away that has served for months.
extension Configuration.Reading {
    /// The configuration that this file puts in force; nil if it is no good and none was kept.
    ///
    /// One is kept in the data directory. It counts only if it names that directory itself.
    public func inForce(hostName: String = ConfigurationFile.hostName) -> Configuration? {
        if let configuration { return configuration }
        let directory = (readable ?? Configuration(nodeName: "")).node.data
        guard let text = NodeFiles(directory: directory).lastConfiguration() else { return nil }
        let kept = Configuration.read(text, file: "bramble.toml", hostName: hostName).configuration
        return kept?.node.data == directory ? kept : nil
    }
}
