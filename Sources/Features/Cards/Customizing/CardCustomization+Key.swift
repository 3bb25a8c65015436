internal import Settings
internal import Wire

/// Editing the cluster key in the card's `bramble.toml`.
extension CardCustomization {
    /// Sets or removes the cluster key, and records the change in `report`. `original` is the configuration before the
    /// edit.
    func updateKey(
        _ editor: inout SettingEditor, _ original: Configuration.LoadResult, _ report: inout CardReport
    ) throws(FileEditError) {
        let previous = original.partial?.cluster.sealingKeys?.newest
        if key == .new, !partsToRemove.contains(.key) {
            if let previous { return (report.keyFingerprint, report.keptExistingKey) = (previous.fingerprint, true) }
            if let problem = original.keyProblem {
                throw FileEditError("\(problem)\nFix that, or add --remove key to replace it with a new one.")
            }
        }
        let keys = try keysToWrite()
        guard let newest = keys.first else {
            guard partsToRemove.contains(.key) else { return }
            for name in ["key", "keys"] where try editor.has("cluster", name) {
                try editor.remove("cluster", name)
                report.removed = [.key]
            }
            return
        }
        try editor.remove("cluster", keys.count == 1 ? "keys" : "key")
        if keys.count == 1 {
            try editor.set("cluster", "key", to: "\"\(newest.text)\"")
        } else {
            try editor.set("cluster", "keys", to: Self.tomlArray(keys.map(\.text)))
        }
        report.keyFingerprint = newest.fingerprint
        report.olderKeyCount = keys.count - 1
        // Report the previous key only if it is dropped: cards with a key that is still listed can join.
        if let previous, !keys.contains(previous) { report.replacedKeyFingerprint = previous.fingerprint }
    }

    /// The keys to write, newest first.
    private func keysToWrite() throws(FileEditError) -> [ClusterKey] {
        switch key {
        case nil: []
        case .new: [.generate()]
        case .text(let text): try Self.parseKeys(in: text)
        }
    }

    /// Parses keys from a `bramble.toml`, from its key lines (which may follow other text), or from one key per line.
    private static func parseKeys(in text: String) throws(FileEditError) -> [ClusterKey] {
        let lines = text.split(whereSeparator: \.isNewline).map { $0.prefix { $0 != "#" }.drop(while: \.isWhitespace) }
            .filter { !$0.isEmpty }
        if lines.isEmpty || lines.contains(where: { $0.hasPrefix("[") || $0.hasPrefix("key") }) {
            return try parseKeys(inSettings: text)
        }
        do throws(KeyError) {
            var keys: [ClusterKey] = []
            for line in lines { keys.append(try ClusterKey(String(line))) }
            return try SealingKeys(newestFirst: keys).keys
        } catch {
            throw FileEditError("\(error).")
        }
    }

    /// Parses keys with the configuration parser, so that the card gets the same keys as a node with that file.
    private static func parseKeys(inSettings text: String) throws(FileEditError) -> [ClusterKey] {
        let table = "[cluster]\n"
        // The last variant skips the introduction that `bramble key new` prints.
        let parseResults = [text, table + text, text.firstRange(of: table).map { String(text[$0.lowerBound...]) }]
            .compactMap { $0 }.map { Configuration.parse($0, file: "the file with the key", hostName: "") }
        if let problem = parseResults.compactMap(\.keyProblem).first {
            throw FileEditError("\(problem.relocated(matching: parseResults[0].problems))")
        }
        if let keys = parseResults.compactMap(\.partial?.cluster.sealingKeys?.keys).first { return keys }
        if parseResults[0].partial == nil, let problem = parseResults[0].problems.first {
            throw FileEditError("\(problem)")
        }
        throw FileEditError(
            "there is no cluster key in that file. Nodes that have paired keep their key elsewhere: run `sudo bramble key show` "
                + "on one of them.")
    }
}

extension Configuration.LoadResult {
    /// The error that makes the configured key unusable; nil if the key is valid or absent.
    fileprivate var keyProblem: ConfigurationProblem? {
        problems.first { $0.severity == .error && $0.path?.hasPrefix("cluster.key") == true }
    }
}
