internal import ClusterState
internal import Containers
internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import Glibc
internal import Outside
internal import Settings

/// Fills in the settings that a new source leaves empty. As settings, they reach older nodes and other homes, too.
///
/// A source is new if a worker has seen it before its first publication. It then has a ``Record`` until it is removed,
/// so it is completed again when a command or a file replaces its settings.
struct SourceSetup {
    /// The job state of a new source.
    struct Record {
        /// The branch that the source follows without a setting.
        var branch = ""
        /// The last value of `hugo_version` that wasn't empty.
        var hugoVersion = ""

        init(_ bytes: [UInt8]?) {
            let fields = String(decoding: bytes ?? [], as: UTF8.self)
                .split(separator: "\n", omittingEmptySubsequences: false)
            guard fields.count >= 2 else { return }
            (branch, hugoVersion) = (String(fields[0]), String(fields[1]))
        }

        var bytes: [UInt8] { Array("\(branch)\n\(hugoVersion)".utf8) }
    }

    private let source: SourceSettings
    private let state: SourceState
    private let record: Record
    private let context: any FeatureContext

    /// Stands in place of the record of a source that was restored without its job states.
    private static let restoredMarker: [UInt8] = [0]

    /// Keeps the sources that these edits restore from counting as new. One with `hugo_version` is complete anyway.
    static func markRestored(_ edits: [SettingEdit], on node: any NodeAccess) async {
        for edit in edits where edit.key.parts.first == "source" && edit.value?.contains("hugo_version") == false {
            await node.setState(
                restoredMarker, for: StoredSource.Part.setup.key(of: edit.key.parts.last ?? ""))
        }
    }

    /// Returns nil unless the source is new.
    init?(_ source: SourceSettings, context: any FeatureContext) {
        let stored = StoredSource(source: source, node: context.node.view.node)
        let isNew = stored[.setup].map { $0 != Self.restoredMarker } ?? (stored.state.published == nil)
        guard stored.node != nil, isNew else { return nil }
        (self.source, state, record, self.context) = (source, stored.state, Record(stored[.setup]), context)
    }

    /// Sets `branch` if an empty one wouldn't select the server's default. Returns whether it did.
    func follow(_ defaultBranch: String?, among heads: [SourceHead]) async throws(SourceFailure) -> Bool {
        var record = record
        record.branch = SourceScheduler.head(of: "", among: heads)?.branch ?? ""
        if !source.hugoVersion.isEmpty { record.hugoVersion = source.hugoVersion }
        await context.node.setState(record.bytes, for: StoredSource.Part.setup.key(of: source.name))
        guard source.branch.isEmpty, let defaultBranch, defaultBranch != record.branch,
            heads.contains(where: { $0.branch == defaultBranch })
        else { return false }
        try await store(["branch": defaultBranch])
        return true
    }

    /// Completes the build settings, unless they have published already. Throws `.changed` if it has set any.
    /// - Returns: Why a default wasn't taken. The build goes on without it.
    func completeBuild(of branch: String, with client: GitClient) async throws(SourceFailure) -> String? {
        guard branch == (source.branch.isEmpty ? record.branch : source.branch),
            state.published?.recipe != source.recipe, source.buildCommand.isEmpty || source.hugoVersion.isEmpty
        else { return nil }
        let files = try await client.inspect(branch, folder: source.folder)
        let defaults = SourceDefaults(for: source, files: files) { recipe in
            let tool = ["Jekyll": "jekyll", "Hugo with modules": "go"][recipe.name] ?? "npm"
            return ContainerJob.isSupported
                && ["/usr/bin/", "/usr/local/bin/"].allSatisfy { access($0 + tool, X_OK) != 0 }
        }
        var (fields, note) = ([String: String](), defaults.note)
        if defaults.command != source.buildCommand { fields["build"] = defaults.command }
        if defaults.folder != source.folder { fields["folder"] = defaults.folder }
        if defaults.image != source.image { fields["image"] = defaults.image }
        if defaults.usesHugo, source.hugoVersion.isEmpty {
            let known = defaults.hugoVersion ?? HugoVersion(record.hugoVersion)
            let version = if let known { known } else { await HugoStore.latestVersion() }
            do throws(SourceFailure) {
                _ = try await HugoStore(context: context).archive(of: version)
                fields["hugo_version"] = "\(version)"
            } catch {
                note = "\(error.message) So this build uses the installed Hugo."
            }
        }
        guard !fields.isEmpty else { return note }
        try await store(fields)
        throw SourceFailure(.changed, "The source has taken its build settings from the repository.")
    }

    /// Sets the fields, unless the source has been changed or removed meanwhile. That ends its worker.
    private func store(_ fields: [String: String]) async throws(SourceFailure) {
        guard var update = SettingsUpdate(.unset(path: ""), undoAfter: 0) else { return }
        let values = fields.mapValues { TOMLNode.string($0).line }.sorted { $0.key < $1.key }
        update.edits = values.map { .init(path: "source.\(source.name).\($0.key)", text: $0.value) }
        let revision = await context.settings.store.shared.number
        update.revision = revision
        guard !Task.isCancelled,
            context.node.view.configuration.sources.map(\.withoutWebhook).contains(source),
            let problem = await context.operations.execute(SettingsRequest.update(update), as: .root).error
        else { return }
        // A new webhook is a conflict too, but the worker goes on.
        guard await context.settings.store.shared.number == revision else { return try await store(fields) }
        let wanted = RemoteText.sanitized(values.map { "\($0.key) = \($0.value)" }.joined(separator: ", "))
        throw SourceFailure(.transient, "It needs \(wanted), which can't be set. \(problem.asSentence)")
    }
}
