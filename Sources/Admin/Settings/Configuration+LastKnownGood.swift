/// Fallback to the last valid configuration, so that a typo in `bramble.toml` doesn't take a working node down.
extension Configuration.LoadResult {
    /// Returns this file or, if it is invalid, the last valid one; nil if none was saved.
    ///
    /// The saved copy is in the data directory and is used only if it names that same directory.
    public func effectiveFile(hostName: String = ConfigurationFile.hostName) -> Configuration.LoadResult? {
        isRejected ? lastValidFile(hostName: hostName) : self
    }

    /// Returns the valid file that the node read last; nil if none was saved.
    public func lastValidFile(hostName: String = ConfigurationFile.hostName) -> Configuration.LoadResult? {
        let directory = (partial ?? Configuration(nodeName: "")).node.dataDirectory
        guard let text = NodeFiles(directory: directory).loadLastConfiguration() else { return nil }
        let saved = Configuration.parse(text, file: "bramble.toml", hostName: hostName)
        return saved.configuration?.node.dataDirectory == directory ? saved : nil
    }
}
