/// What a row of the settings table declares beyond its value, so that edits, restores and listings need no list of
/// special keys. The modifiers of ``SettingDefinition`` set it.
package struct SettingRules: Sendable {
    package typealias Fields = [String: TOMLNode]
    /// Takes a section's fields in a document, and a function that returns the stored value of one of its keys.
    package typealias AccountTest = @Sendable (_ fields: Fields, _ stored: (String) -> String?) -> Bool

    /// The path of the core's row that follows a feature's row.
    var successor = "lights.output"
    var rootOnlyReason: String?
    var heldName: String?
    package var publisherName: String?
    var lossText: String?
    var keptOnNote: String?
    var convertPasted: (@Sendable (inout Fields) -> Void)?
    var accountKeys: [String] = []
    var providerKey: String?
    var isSameAccount: AccountTest = { _, _ in false }
    var editCheck: (path: String, problem: @Sendable (Configuration) -> SettingProblem?)?
}

extension SettingDefinition {
    /// Returns a feature's setting, which is read and listed before the core's setting at `path`.
    package func placed(before path: String) -> Self { with { $0.successor = path } }

    /// Returns the setting, which only root may change. `reason` is a sentence that says so, and why.
    package func onlyForRoot(_ reason: String) -> Self { with { $0.rootOnlyReason = reason } }

    /// Returns the setting, which waits for a confirmation after a restore, because a second cluster with it would
    /// disturb the first. `name` stands for it in a list of what waits.
    package func heldAfterRestore(as name: String) -> Self { with { $0.heldName = name } }

    /// Returns the setting, whose section publishes sites by itself. It would publish over restored releases, so a blank
    /// cluster gets it last, and any other after a confirmation. `name` stands for the section in messages.
    package func publishingSites(as name: String) -> Self { with { $0.publisherName = name } }

    /// Returns the setting, without which something stops working. `text` is a sentence that says what. In it, % stands
    /// for the values that are removed.
    package func whenRemoved(_ text: String) -> Self { with { $0.lossText = text } }

    /// Returns the setting, which is off by default. A restore that would turn it off leaves its section as it is, and
    /// says so with `note`.
    package func keptOnByRestore(_ note: String) -> Self { with { $0.keptOnNote = note } }

    /// Returns the setting, with a conversion of what people paste into its section. It may get only some fields.
    package func convertingPasted(_ convert: @escaping @Sendable (inout SettingRules.Fields) -> Void) -> Self {
        with { $0.convertPasted = convert }
    }

    /// Returns the secret setting of an account at another service. It must never go to another server.
    /// - Parameters:
    ///   - keys: The other keys of its section that identify the account. A restore changes them only with the secret.
    ///   - provider: The key that names the provider. A change of several settings must give the secret with a new one.
    ///   - isSame: Whether a document that leaves the secret out still means the stored account, and so keeps it.
    package func ofAccount(_ keys: [String], provider: String? = nil, isSame: @escaping SettingRules.AccountTest)
        -> Self
    {
        with { ($0.accountKeys, $0.providerKey, $0.isSameAccount) = (keys, provider, isSame) }
    }

    /// Returns the setting, which makes commands refuse a change at `path` if the result has a `problem`.
    package func refusingEdits(of path: String, _ problem: @escaping @Sendable (Configuration) -> SettingProblem?)
        -> Self
    { with { $0.editCheck = (path, problem) } }

    private func with(_ change: (inout SettingRules) -> Void) -> Self {
        var setting = self
        change(&setting.rules)
        return setting
    }
}
