internal import Releases

/// A ``NetlifyImport`` that looks up the live release after the site's files have been read.
///
/// Reading can take minutes. A release that was live before would pass on outdated rules, and its manifest would have to
/// be loaded next to the served one.
struct DeferredNetlifyImport: SiteTranslator {
    let make: () -> NetlifyImport

    func edits(to site: Manifest, skipping skippedFiles: SkipSummary) throws(ImportError) -> SiteEdits {
        try make().edits(to: site, skipping: skippedFiles)
    }
}
