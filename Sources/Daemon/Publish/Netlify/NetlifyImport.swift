internal import FeatureKit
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

    static let ruleFiles = RuleFileNames.served
    static let inputs = RuleFileNames.translated
    private static let maxProblems = 20
    private static let missing = RuleProblem(
        file: NetlifyFile.name, line: 1,
        reason: "The file is missing now, so the pages that had its password are open to everybody. "
            + "To protect them again, roll back, or publish it with the site.")
    private static let onlyPasswords = RuleProblem(
        file: NetlifyFile.name, line: 1,
        reason: "An invalid header mentions Basic-Auth. The passwords work, but the other headers are left out.")

    func edits(to site: Manifest, skipping skippedFiles: SkipSummary) throws(ImportError) -> SiteEdits {
        var edits = try removals(from: site)
        let project = try projectFile(of: site)
        let isSkipped = project == nil || skippedFiles.problems.files.contains { Self.inputs.contains($0.path) }
        if isSkipped { edits.warnings.append(.ruleProblem(Self.unreadable)) }
        let (inner, outer) = (try read(NetlifyFile.name, of: site), project ?? [])
        let sources = (inner == outer ? [inner] : [outer, inner]).filter { !$0.isEmpty }.map(NetlifyRules.init)
        let own = try Self.ruleFiles.map { name throws(ImportError) in MergedRuleFile(try read(name, of: site)) }

        // A damaged release must not keep the owner from replacing it.
        let previous = live.flatMap { try? store.manifest($0) }
        let old = Self.ruleFiles.map { name in MergedRuleFile(previous.flatMap { try? read(name, of: $0) } ?? []) }
        guard !sources.isEmpty || isAdding || isSkipped || own[0].isOffered else {
            if Self.opensPages(site, with: own[1], after: old[1]) { edits.warnings.append(.ruleProblem(Self.missing)) }
            return edits
        }
        var new = own
        let headers = sources.flatMap(\.headers)
        if !isSkipped, sources.contains(where: \.isReadable) {
            (new[0].section, new[1].section) = (sources.flatMap(\.redirects), headers)
        } else {
            // Neither an unreadable file nor an added rule file takes the live rules away.
            for index in new.indices where new[index].section.isEmpty { new[index].section = old[index].section }
            if new[1].section.firstRange(of: headers) == nil { new[1].section += headers }
        }
        // A rejected header whose value mentions Basic-Auth must not disable the valid passwords.
        let translated = HeaderRules(Array(new[1].section.joined(separator: "\n").utf8))
        if translated.brokenPasswordRule != nil, translated.hasPasswords {
            new[1].section = translated.passwordLines.flatMap { [$0.path, $0.field] }
            edits.warnings.append(.ruleProblem(Self.onlyPasswords))
        }
        // A file that is ignored anyway, such as one in UTF-16, must not disable the section's passwords.
        let ownRules = HeaderRules(own[1].own)
        if ownRules.isEmpty, ownRules.brokenPasswordRule == nil, HeaderRules(new[1].content).brokenPasswordRule != nil {
            new[1].own = []
            edits.warnings += ownRules.problems.prefix(1).map { .ruleProblem($0) }
        }
        var unused = sources.compactMap(\.brokenPasswordRule).first
        let livePasswords = HeaderRules(old[1].content).passwordLines
        if unused != nil {
            // A typo must not open pages that have a password now.
            let paths = Set(HeaderRules(new[1].content).passwordLines.map(\.path))
            new[1].section += livePasswords.filter { !paths.contains($0.path) }.flatMap { [$0.path, $0.field] }
        }
        // The site's own file may leave no room for the section.
        if livePasswords.isEmpty, let problem = HeaderRules(new[1].content).brokenPasswordRule {
            unused = MergedRuleFile.attribute(problem, in: new[1].content)
            new[1] = own[1]
        }
        if let unused { edits.warnings.append(.unusedPassword(unused)) }
        if acceptsOffer {
            new[0].isOffered = false
        } else if let previous {
            let stored = (try? read(NetlifyFile.name, of: previous)) ?? []
            let known = Set(old[0].section + NetlifyRules(stored).redirects)
            let isSameSite =
                new[0].section.contains { $0.first != "#" && known.contains($0) } || Self.isUpdate(site, of: previous)
            if old.contains(where: { !$0.section.isEmpty }) {
                new[0].isOffered = isSameSite && old[0].isOffered
            } else if !sources.isEmpty {
                // A file above the folder has left no trace in earlier releases.
                new[0].isOffered = isSameSite && (!stored.isEmpty || !outer.isEmpty && isPublished)
            }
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

    /// Whether `site` has a file that the translated section of `old` protects, and `new` doesn't.
    private static func opensPages(_ site: Manifest, with new: MergedRuleFile, after old: MergedRuleFile) -> Bool {
        let before = HeaderRules(Array(old.section.joined(separator: "\n").utf8))
        guard before.hasPasswords else { return false }
        let after = HeaderRules(new.content)
        return site.files.lazy.map { "/" + $0.path }.contains {
            before.credentials(for: $0, path: $0) != nil && after.credentials(for: $0, path: $0) == nil
        }
    }

    /// Removes the inputs, their sidecars, and copies with a password: `netlify (1).toml`, `old/netlify.toml`.
    private func removals(from site: Manifest) throws(ImportError) -> SiteEdits {
        var edits = SiteEdits()
        func remove(_ path: String) {
            for suffix in ["", ".gz", ".br", ".zst"] where site.files[path + suffix] != nil {
                edits.files[path + suffix] = []
            }
        }
        for path in Self.inputs { remove(path) }
        for path in site.files.lazy.map(\.path) where edits.files[path] == nil {
            let name = path.split(separator: "/").last?.lowercased() ?? ""
            guard Self.copySuffixes.contains(where: name.hasSuffix), name.contains("netlify"),
                HeaderRules.mentionsBasicAuth(try read(path, of: site))
            else { continue }
            remove(path)
            let reason =
                "The file is left out, because it has a password. It protects no page: only netlify.toml at the top level counts."
            if edits.warnings.count < Self.maxProblems {
                let problem = RuleProblem(file: path, line: 1, reason: reason)
                // Under its real name, it belongs to a site that has become a subfolder.
                edits.warnings.append(name == NetlifyFile.name ? .unusedPassword(problem) : .ruleProblem(problem))
            }
        }
        return edits
    }

    private static let copySuffixes = ["", "~", "#", ".txt", ".bak", ".backup", ".old", ".orig", ".save"].map {
        ".toml" + $0
    }

    /// Returns the file above the site's folder: empty if there is none, and nil if it can't be opened.
    private func projectFile(of site: Manifest) throws(ImportError) -> [UInt8]? {
        guard let path = folder.flatMap(NetlifyProject.file) else {
            return try read(NetlifyProject.importName, of: site)
        }
        return try? WholeFile.read(path, limit: Int(RuleProblem.maxFileSize))
    }

    private func read(_ name: String, of site: Manifest) throws(ImportError) -> [UInt8] {
        do throws(StoreError) { return try store.readRulesFile(name, of: site) } catch { throw .store(error) }
    }

    private static let unreadable = RuleProblem(
        file: NetlifyFile.name, line: 1,
        reason:
            "The file can't be opened, so its new redirects and passwords have no effect. Make it readable (chmod a+r)."
    )

    /// Whether `site` looks like the next version of `previous`: it keeps a page, or they share most pages' paths.
    private static func isUpdate(_ site: Manifest, of previous: Manifest) -> Bool {
        guard !PlaceholderSite.isEntireContent(of: previous) else { return false }
        func isPage(_ path: String) -> Bool {
            (path.hasSuffix(".html") || path.hasSuffix(".htm")) && path != "404.html"
        }
        var (pages, shared) = (0, 0)
        for page in previous.files where isPage(page.path) {
            pages += 1
            guard let next = site.files[page.path] else { continue }
            if next.object == page.object { return true }
            shared += 1
        }
        return 2 * shared > max(pages, site.files.count { isPage($0.path) })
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
