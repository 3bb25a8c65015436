/// What a node goes by when its configuration file is no good: what the file said when it was good last. A typing error on the
/// card must not take a node away that has served for months.
extension Configuration.LoadResult {
    /// The configuration that this file puts in force; nil if it is no good and none was kept.
    ///
    /// One is kept in the data directory. It counts only if it names that directory itself.
    public func effectiveConfiguration(hostName: String = ConfigurationFile.hostName) -> Configuration? {
        if let configuration { return configuration }
        let directory = (partial ?? Configuration(nodeName: "")).node.dataDirectory
        guard let text = NodeFiles(directory: directory).loadLastConfiguration() else { return nil }
        let saved = Configuration.parse(text, file: "bramble.toml", hostName: hostName).configuration
        return saved?.node.dataDirectory == directory ? saved : nil
    }
}
