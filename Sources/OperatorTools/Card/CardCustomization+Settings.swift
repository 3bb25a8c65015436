internal import Settings

/// What it changes in `bramble.toml`.
extension CardCustomization {
    static let settingsFileName = "bramble.toml"

    /// Between advertisements over Wi-Fi: an access point keeps messages to all back for a tenth of a second, or a few.
    private static let wifiInterval = "200ms"

    /// The new content of the card's `bramble.toml`; nil if it stays as it is.
    func updatedSettings(on card: any BootPartition, _ report: inout CardReport) throws(FileEditError) -> EncodedText? {
        guard let bytes = try card.read(Self.settingsFileName) else {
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
        try updateInterval(&editor, on: card, &report)
        let after = Configuration.parse(editor.text, file: Self.settingsFileName, hostName: "")
        // What is taken off goes, whatever else is wrong.
        guard after.configuration != nil || (key == nil && addresses.isEmpty && network == nil) else {
            let problems = after.problems.map { $0.relocated(matching: before.problems).description }
            throw FileEditError("\(problems.joined(separator: "\n"))\nA node wouldn't accept these settings.")
        }
        report.warnings = after.problems.map(\.description)
        // A secret is written all the same, for then others may not read the image any more.
        if editor.text == saved.text, key == nil { return nil }
        saved.text = editor.text
        return saved
    }

    /// What a network without a cable asks for, where nobody has chosen; and what it asked for goes with it.
    private func updateInterval(
        _ editor: inout SettingEditor, on card: any BootPartition, _ report: inout CardReport
    ) throws(FileEditError) {
        if network != nil, try editor.has("floating", "interval") == false {
            try editor.set("floating", "interval", to: "\"\(Self.wifiInterval)\"")
            report.interval = Self.wifiInterval
        } else if network == nil, partsToRemove.contains(.wifi), (try? editor.has("floating", "interval")) == true,
            let file = try card.read("wpa_supplicant.conf"), !WiFiNetwork.isHandEdited(file),
            // As it was written then; whoever has changed a letter of it wants it.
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
    /// The same, with the line that it has among the problems of the text before it was changed; without one if it is new,
    /// for a person would look for it in a file that has it not.
    func relocated(matching original: [ConfigurationProblem]) -> ConfigurationProblem {
        let line = original.first { ($0.path, $0.value, $0.message) == (path, value, message) }?.line
        return ConfigurationProblem(
            severity, file: file, line: line, path: path, value: value, message: message, advice: advice)
    }
}
