internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

extension JobContext: SitePublisher {
    func importProgram(from descriptor: Int32, hasImage: Bool, into release: inout SiteAssembler)
        throws(ProgramImportFailure)
    {
        try ProgramImporter.read(descriptor, hasImage: hasImage, into: &release)
    }

    func translator(for host: HostName?) -> any SiteTranslator { NetlifyImport(of: host, in: store, daemonState) }

    func publish(_ site: ImportedSite, _ options: PublishOptions, while shouldContinue: @Sendable () -> Bool)
        -> PublishOutcome
    {
        publisher.publish(site, options) { _ in shouldContinue() }
    }

    func removePreviews(_ releases: [ReleaseID], of host: HostName?) {
        guard !releases.isEmpty else { return }
        mailbox.post(
            .updateSite { site, now in
                var actions: [SiteReplication.Action] = []
                for release in releases {
                    let entries = site.report.releases(of: host).filter { $0.edition.release == release }
                    if entries.allSatisfy(\.isPreview) { actions += site.remove(release, of: host, at: now) ?? [] }
                }
                return actions
            })
    }
}
