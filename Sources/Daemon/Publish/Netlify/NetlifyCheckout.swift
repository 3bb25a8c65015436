internal import LinuxPlatform
internal import Releases
internal import Settings
internal import SiteRules

/// Corrects the baseline for a checkout into a site folder with a `netlify.toml`.
///
/// The baseline has the translated files, so unchanged local ones would look edited. And an outdated `netlify.toml` must
/// go, or the next import would replace the release's rules, passwords included, with older ones.
struct NetlifyCheckout {
    /// The local content of the rule files that haven't been edited since the baseline.
    private(set) var unchanged: [String: ObjectID] = [:]
    /// The baseline of an outdated `netlify.toml`. It differs from the local file if that was edited.
    private(set) var outdated: ObjectID?

    init(into folder: String, from base: Manifest, to new: Manifest, store: ObjectStore) {
        func local(_ name: String) -> [UInt8]? {
            try? WholeFile.read("\(folder)/\(name)", limit: Int(RuleProblem.maxFileSize))
        }
        func ruleFiles(_ site: Manifest) -> [MergedRuleFile] {
            NetlifyImport.ruleFiles.map { MergedRuleFile((try? store.readRulesFile($0, of: site)) ?? []) }
        }
        let (before, after) = (ruleFiles(base), ruleFiles(new))
        guard before != after, base.files[NetlifyFile.name] == nil else { return }
        for (name, file) in zip(NetlifyImport.ruleFiles, before) where !file.section.isEmpty {
            if let content = local(name), MergedRuleFile(content).own == file.own {
                unchanged[name] = ObjectID(hashing: content)
            }
        }
        guard before.map(\.section) != after.map(\.section), new.files[NetlifyFile.name] == nil,
            let content = local(NetlifyFile.name)
        else { return }
        let rules = NetlifyRules(content)
        let sections = [rules.redirects, rules.headers]
        guard sections != after.map(\.section) else { return }
        // An edited rule file is kept, and would then lack the section.
        let isEdited = zip(NetlifyImport.ruleFiles, before).contains { MergedRuleFile(local($0) ?? []).own != $1.own }
        outdated = ObjectID(hashing: !isEdited && sections == before.map(\.section) ? content : [])
    }
}
