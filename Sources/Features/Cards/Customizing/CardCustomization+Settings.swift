internal import Settings

/// Editing the card's `bramble.toml`.
extension CardCustomization {
    static let settingsFileName = "bramble.toml"

    /// The new content of the card's `bramble.toml`; nil if the file needs no write.
    func updatedSettings(
        on partition: any BootPartition, _ report: inout CardReport
    ) async throws(FileEditError) -> EncodedText? {
        guard let bytes = try await partition.read(Self.settingsFileName) else {
            throw FileEditError(
                "\(report.target) has no \(Self.settingsFileName), so it isn't the first partition of a Bramble card.")
        }
        guard var settingsFile = EncodedText(bytes) else {
            throw FileEditError(
                "\(report.target): \(Self.settingsFileName) isn't UTF-8 text. Save it with UTF-8 encoding.")
        }
        let original = Configuration.parse(settingsFile.text, file: Self.settingsFileName, hostName: "")
        guard key != nil || !addresses.isEmpty || wifiNetwork != nil || !partsToRemove.isDisjoint(with: [.key, .wifi])
        else {
            report.warnings = original.problems.map(\.description)
            return nil
        }
        var editor = SettingEditor(settingsFile.text, file: Self.settingsFileName)
        try updateKey(&editor, original, &report)
        if !addresses.isEmpty {
            try editor.remove("floating", "address")
            try editor.set("floating", "addresses", to: Self.tomlArray(addresses))
            report.addresses = addresses
        }
        try await removeWiFiInterval(&editor, on: partition, &report)
        let edited = Configuration.parse(editor.text, file: Self.settingsFileName, hostName: "")
        // A pure removal succeeds even if the configuration is invalid.
        guard edited.configuration != nil || (key == nil && addresses.isEmpty && wifiNetwork == nil) else {
            let problems = edited.problems.map { $0.relocated(matching: original.problems).description }
            throw FileEditError("\(problems.joined(separator: "\n"))\nA node wouldn't accept these settings.")
        }
        report.warnings = edited.problems.map(\.description)
        // An unchanged key is still written, because writing a secret restricts the image's permissions.
        if editor.text == settingsFile.text, key == nil { return nil }
        settingsFile.text = editor.text
        return settingsFile
    }

    /// Removes the interval that earlier versions wrote for Wi-Fi, along with the Wi-Fi network.
    private func removeWiFiInterval(
        _ editor: inout SettingEditor, on partition: any BootPartition, _ report: inout CardReport
    ) async throws(FileEditError) {
        if wifiNetwork == nil, partsToRemove.contains(.wifi), (try? editor.has("floating", "interval")) == true,
            let file = try await partition.read("wpa_supplicant.conf"), !WiFiNetwork.isHandEdited(file),
            // Only their exact line: an edited one is the user's choice.
            editor.text.split(whereSeparator: \.isNewline).contains("interval = \"200ms\"")
        {
            try editor.remove("floating", "interval")
            report.didRemoveInterval = true
        }
    }

    /// Formats strings as a TOML array.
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
