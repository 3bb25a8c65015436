internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import SiteRules
internal import Wire

/// Replaces a site's `netlify.toml` with sections in `_redirects` and `_headers`.
///
/// Whether the redirects apply or are only offered is inherited from the live release. So that decision needs no record
/// of its own, and reaches other homes and backups with the release.
struct NetlifyImport: SiteTranslator {
    let store: ObjectStore
    var host: HostName?
    /// The release that the site replaces.
    var live: ReleaseID?
    /// Whether somebody has published `live`, as opposed to a node serving its folder.
    var isPublished = false
    /// The site's directory, if this process reads it itself.
    var folder: String?
    /// Whether files are being added to `live`, whose sections then stay.
    var isAdding = false
    var acceptsOffer = false

    static let ruleFiles = ["_redirects", "_headers"]
    private static let inputs = [NetlifyProject.importName, NetlifyFile.name]
    private static let maxProblems = 20

    func edits(to site: Manifest, skipping skippedFiles: SkipSummary) throws(ImportError) -> SiteEdits {
        if skippedFiles.problems.files.contains(where: { Self.inputs.contains($0.path) }) { throw Self.unreadable }
        var edits = try removals(from: site)
        let (inner, outer) = (try read(NetlifyFile.name, of: site), try projectFile(of: site))
        let sources = (inner == outer ? [inner] : [outer, inner]).filter { !$0.isEmpty }.map(NetlifyRules.init)
        let own = try Self.ruleFiles.map { name throws(ImportError) in MergedRuleFile(try read(name, of: site)) }
        guard !sources.isEmpty || isAdding || own[0].isOffered else { return edits }

        // A damaged release must not keep the owner from replacing it.
        let previous = live.flatMap { try? store.manifest($0) }
        let old = Self.ruleFiles.map { name in MergedRuleFile(previous.flatMap { try? read(name, of: $0) } ?? []) }
        for source in sources {
            if let problem = source.brokenPasswordRule { throw .brokenPasswordRule(problem) }
            if !source.isReadable, HeaderRules(Array(old[1].section.joined(separator: "\n").utf8)).hasPasswords {
                throw .brokenPasswordRule(source.problems[0])
            }
        }
        var new = own
        if sources.contains(where: \.isReadable) {
            (new[0].section, new[1].section) = (sources.flatMap(\.redirects), sources.flatMap(\.headers))
        } else {
            // Neither a syntax error nor an added rule file takes the live rules away.
            for index in new.indices where new[index].section.isEmpty { new[index].section = old[index].section }
        }
        if acceptsOffer {
            new[0].isOffered = false
        } else if old.contains(where: { !$0.section.isEmpty }) {
            new[0].isOffered = old[0].isOffered
        } else if let previous, !sources.isEmpty {
            // A file above the folder has left no trace in earlier releases.
            new[0].isOffered =
                previous.files[NetlifyFile.name] != nil
                || !outer.isEmpty && isPublished && Self.isUpdate(site, of: previous)
        }
        for index in new.indices where new[index].content != own[index].content {
            edits.files[Self.ruleFiles[index]] = new[index].content
        }
        let problems = sources.flatMap(\.problems)
        edits.warnings += problems.prefix(Self.maxProblems).map { .ruleProblem($0) }
        if problems.count > Self.maxProblems {
            edits.warnings.append(.moreRuleProblems(problems.count - Self.maxProblems))
        }
        if new[0].isOffered, !new[0].section.isEmpty { edits.warnings.append(.offer(NetlifyOffer(host: host).message)) }
        return edits
    }

    /// Removes the inputs, their sidecars, and copies with a password: `netlify.toml.bak`, `old/netlify.toml`.
    private func removals(from site: Manifest) throws(ImportError) -> SiteEdits {
        var edits = SiteEdits()
        for path in Self.inputs + [".gz", ".br", ".zst"].map({ NetlifyFile.name + $0 }) where site.files[path] != nil {
            edits.files[path] = []
        }
        for path in site.files.lazy.map(\.path) where edits.files[path] == nil {
            let name = path.lowercased()
            guard Self.copyNames.contains(where: name.hasSuffix),
                HeaderRules.mentionsBasicAuth(try read(path, of: site))
            else { continue }
            edits.files[path] = []
            let reason =
                "The file is left out, because it has a password. It protects no page: only netlify.toml at the top level counts."
            if edits.warnings.count < Self.maxProblems {
                edits.warnings.append(.ruleProblem(RuleProblem(file: path, line: 1, reason: reason)))
            }
        }
        return edits
    }

    private static let copyNames = ["", "~", ".txt", ".bak", ".old", ".orig"].map { NetlifyFile.name + $0 }

    private func projectFile(of site: Manifest) throws(ImportError) -> [UInt8] {
        guard let path = folder.flatMap(NetlifyProject.file) else {
            return try read(NetlifyProject.importName, of: site)
        }
        guard let content = try? WholeFile.read(path, limit: Int(RuleProblem.maxFileSize)) else {
            throw Self.unreadable
        }
        return content
    }

    private func read(_ name: String, of site: Manifest) throws(ImportError) -> [UInt8] {
        do throws(StoreError) { return try store.readRulesFile(name, of: site) } catch { throw .store(error) }
    }

    private static let unreadable = ImportError.brokenPasswordRule(
        RuleProblem(file: NetlifyFile.name, line: 1, reason: "The file can't be opened. Make it readable (chmod a+r)."))

    /// Whether `site` looks like the next version of `previous`: it keeps a file, or most paths.
    private static func isUpdate(_ site: Manifest, of previous: Manifest) -> Bool {
        !PlaceholderSite.isEntireContent(of: previous)
            && (previous.files.contains { site.files[$0.path] == $0 }
                || 2 * previous.files.count { site.files[$0.path] != nil } > previous.files.count)
    }
}

extension NetlifyImport {
    /// Creates the translator for the next release of a site.
    init(of host: HostName?, in store: ObjectStore, _ daemonState: DaemonState, folder: String? = nil) {
        let published = daemonState.snapshot.node?.site.currentEdition(of: host)?.release
        self.init(
            store: store, host: host, live: published ?? (host == nil ? try? store.active : nil),
            isPublished: published != nil, folder: folder)
    }
}
