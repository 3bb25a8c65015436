internal import Alerting
internal import FeatureKit
internal import Releases
internal import Settings
internal import SiteRules
internal import Wire

/// Rules of `netlify.toml` that a live site has, but doesn't use until the owner accepts them.
struct NetlifyOffer: Hashable {
    let host: HostName?
    /// Whether the release still has the file itself, so that its headers have no effect either.
    var isUntranslated = false
    var hasOpenPages = false

    /// Why an offer can't be accepted.
    enum Failure: Error {
        case refused(String)
        case importFailed(ImportError)
    }

    var message: String {
        let file = "netlify.toml" + (host.map { " of \($0)" } ?? "")
        return
            "The \(isUntranslated ? "rules" : "redirects") in \(file) aren't in use, because the site has run without them so far. "
            + (hasOpenPages
                ? "Its pages with Basic-Auth are open to everybody. Change those passwords: visitors could read the file. "
                : "")
            + "To use them from now on, run `bramble publish --netlify-rules\(host.siteOption)`."
    }

    var condition: Condition {
        Condition(.netlifyRules, host?.description ?? "", name: host?.description ?? "your site", message: message)
    }

    /// Returns the offer in a release, if any.
    static func find(in site: Manifest, of host: HostName?, store: ObjectStore) -> NetlifyOffer? {
        let rules = NetlifyRules((try? store.readRulesFile(NetlifyFile.name, of: site)) ?? [])
        let isOpen =
            rules.brokenPasswordRule != nil
            || HeaderRules(Array(rules.headers.joined(separator: "\n").utf8)).hasPasswords
        if isOpen || !rules.redirects.isEmpty || !rules.headers.isEmpty {
            return NetlifyOffer(host: host, isUntranslated: true, hasOpenPages: isOpen)
        }
        return MergedRuleFile((try? store.readRulesFile("_redirects", of: site)) ?? []).isOffered
            ? NetlifyOffer(host: host) : nil
    }

    /// Imports the live release again, with its offered rules in force. `current` returns the site's translator.
    static func accept(into assembler: inout SiteAssembler, _ current: () -> NetlifyImport) throws(Failure)
        -> ImportedSite
    {
        var translator = current()
        translator.acceptsOffer = true
        guard let live = translator.live, let manifest = try? translator.store.manifest(live),
            find(in: manifest, of: translator.host, store: translator.store) != nil
        else { throw .refused("The live site has no unused rules from netlify.toml.") }
        var site: ImportedSite?
        do throws(ImportError) {
            if try assembler.merge(into: manifest, folder: "") == nil {
                site = try assembler.finish(translating: translator)
            }
        } catch {
            throw .importFailed(error)
        }
        guard let site, current().live == live else {
            throw .refused("The site has changed meanwhile, or this node lacks some of its files. Try again.")
        }
        return site
    }
}
