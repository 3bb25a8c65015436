internal import Settings

/// Editing the card's `bramble.toml`.
extension CardCustomization {
    static let settingsFileName = "bramble.toml"

    /// The advertisement interval for Wi-Fi, where access points delay broadcasts by 100 ms or a few times that.
    private static let wifiInterval = "200ms"

    /// The new content of the card's `bramble.toml`; nil if the file needs no write.
    func updatedSettings(
        on card: any BootPartition, _ report: inout CardReport
    ) async throws(FileEditError) -> EncodedText? {
        guard let bytes = try await card.read(Self.settingsFileName) else {
            throw FileEditError(
                "\(report.target) has no \(Self.settingsFileName), so it isn't the first partition of a Bramble card.")
        }
        guard var saved = EncodedText(bytes) else {
            throw FileEditError(
                "\(report.target): \(Self.settingsFileName) isn't UTF-8 text. Save it with UTF-8 encoding.")
        }
        let before = Configuration.parse(saved.text, file: Self.settingsFileName, hostName: "")
        guard key != nil || !addresses.isEmpty || network != nil || !partsToRemove.isDisjoint(with: [.key, .wifi])
        else {
            report.warnings = before.problems.map(\.description)
            return nil
        }
        var editor = SettingEditor(saved.text, file: Self.settingsFileName)
        try updateKey(&editor, before, &report)
        if !addresses.isEmpty {
            try editor.remove("floating", "address")
            try editor.set("floating", "addresses", to: Self.tomlArray(addresses))
            report.addresses = addresses
        }
        try await updateInterval(&editor, on: card, &report)
        let after = Configuration.parse(editor.text, file: Self.settingsFileName, hostName: "")
        // A pure removal succeeds even if the configuration is invalid.
        guard after.configuration != nil || (key == nil && addresses.isEmpty && network == nil) else {
            let problems = after.problems.map { $0.relocated(matching: before.problems).description }
            throw FileEditError("\(problems.joined(separator: "\n"))\nA node wouldn't accept these settings.")
        }
        report.warnings = after.problems.map(\.description)
        // An unchanged key is still written, because writing a secret restricts the image's permissions.
        if editor.text == saved.text, key == nil { return nil }
        saved.text = editor.text
        return saved
    }

    /// Sets the Wi-Fi advertisement interval unless the user has chosen one, and removes it along with the Wi-Fi
    /// network.
    private func updateInterval(
        _ editor: inout SettingEditor, on card: any BootPartition, _ report: inout CardReport
    ) async throws(FileEditError) {
        if network != nil, try editor.has("floating", "interval") == false {
            try editor.set("floating", "interval", to: "\"\(Self.wifiInterval)\"")
            report.interval = Self.wifiInterval
        } else if network == nil, partsToRemove.contains(.wifi), (try? editor.has("floating", "interval")) == true,
            let file = try await card.read("wpa_supplicant.conf"), !WiFiNetwork.isHandEdited(file),
            // Only the exact line written above: an edited one is the user's choice.
            editor.text.split(whereSeparator: \.isNewline).contains("interval = \"\(Self.wifiInterval)\"")
        {
            try editor.remove("floating", "interval")
            report.removesInterval = true
        }
    }

    static func tomlArray(_ texts: [String]) -> String {
        "[\(texts.map { TOMLNode.quoted($0, limit: .max) }.joined(separator: ", "))]"
    }
}

extension ConfigurationProblem {
    /// This problem with the line number that it has among the problems of the unedited file.
    ///
    /// A new problem gets no line number, because the user's file doesn't contain the edit.
    func relocated(matching original: [ConfigurationProblem]) -> ConfigurationProblem {
        let line = original.first { ($0.path, $0.value, $0.message) == (path, value, message) }?.line
        return ConfigurationProblem(
            severity, file: file, line: line, path: path, value: value, message: message, advice: advice)
    }
}
