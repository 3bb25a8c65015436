public import Settings

/// One change of the settings, with its conditions. It has exactly one of `edits`, `toml` and `undo`, and may contain
/// secrets.
public struct SettingsUpdate: Codable, Hashable, Sendable {
    /// A new value for one setting. Without `value` and `text`, it resets the setting or removes the entry.
    public struct Edit: Codable, Hashable, Sendable {
        /// The setting, as `bramble config set` takes it.
        public var path: String
        /// The value in JSON.
        public var value: JSONValue?
        /// The value as `bramble config set` takes it.
        public var text: String?

        /// Creates an edit.
        public init(path: String, text: String?) { (self.path, self.text) = (path, text) }

        /// The edit for `SettingsEditor`.
        public var assignment: (path: String, text: String?) { (path, text ?? value?.tomlNode?.line) }
    }

    /// The value of `undo` for the latest change by a person.
    public static let latest = "latest"
    /// The default of `undoAfter` for a change that could lock the owner out.
    public static let defaultUndoAfter: UInt16 = 60
    /// The max of `undoAfter`.
    public static let maxUndoAfter: UInt16 = 3600
    private static let maxEdits = 100

    /// The settings to change.
    public var edits: [Edit]?
    /// A document with all settings.
    public var toml: String?
    /// The text that was edited into `toml`. With it, only what differs is changed.
    public var original: String?
    /// The document's name in errors.
    public var name: String?
    /// The ID of the change to undo, or `latest`.
    public var undo: String?
    /// Refuses the change if it would overwrite one with a higher number than this.
    public var revision: UInt64?
    /// Only returns what would change.
    public var dryRun: Bool?
    /// The seconds after which the change is undone unless it is kept; 0 for never. By default, that only happens to a
    /// change that could lock the owner out.
    public var undoAfter: UInt16?

    enum CodingKeys: String, CodingKey {
        case edits, toml, original, name, undo, revision
        case dryRun = "dry_run"
        case undoAfter = "undo_after"
    }

    /// Creates the update that does what a request to set, unset, apply or undo does; nil for any other request.
    public init?(_ request: SettingsRequest, undoAfter: UInt16) {
        switch request {
        case .set(let path, let value): edits = [Edit(path: path, text: value)]
        case .unset(let path): edits = [Edit(path: path, text: nil)]
        case .apply(let document, let text): (toml, name, original) = (document.text, document.name, text)
        case .undo(let change): undo = change ?? Self.latest
        default: return nil
        }
        self.undoAfter = undoAfter
    }

    /// Why the update is malformed; nil if it isn't. The editor checks the sizes of paths, values and documents.
    var problem: String? {
        if [edits != nil, toml != nil, undo != nil].count(where: { $0 }) != 1 {
            return "a change needs exactly one of \"edits\", \"toml\" and \"undo\""
        }
        if edits?.count ?? 0 > Self.maxEdits { return "a change may have at most \(Self.maxEdits) \"edits\"" }
        if undoAfter ?? 0 > Self.maxUndoAfter { return "\"undo_after\" may be at most \(Self.maxUndoAfter) seconds" }
        return name?.utf8.count ?? 0 > 4096 ? "the \"name\" is longer than 4096 bytes" : nil
    }
}

/// Why a change of the settings was refused, for forms.
public struct SettingsRejection: Codable, Hashable, Sendable {
    /// A problem with one setting.
    public struct Problem: Codable, Hashable, Sendable {
        /// The setting, such as `app.guestbook.port`.
        public var path: String?
        /// The line in the document, from 1.
        public var line: Int?
        /// What is wrong and what to do, without the setting's name.
        public var message: String
    }

    /// Whether somebody else has changed the same setting meanwhile. Otherwise the change is invalid.
    public var isConflict: Bool
    /// The invalid settings.
    public var problems: [Problem]

    /// The rejection of a change that would overwrite a newer one.
    public static let conflict = SettingsRejection(isConflict: true, problems: [])

    enum CodingKeys: String, CodingKey {
        case problems
        case isConflict = "conflict"
    }
}

extension SettingsRejection {
    /// Describes an invalid change.
    public init(_ error: SettingsEditError) {
        self.init(isConflict: false, problems: [])
        guard case .invalid(let found) = error else { return }
        problems = found.map {
            let text = [$0.message, $0.advice].compactMap { $0 }.joined(separator: ". ")
            return Problem(path: $0.path, line: $0.line, message: TerminalText.escape(text))
        }
    }
}
