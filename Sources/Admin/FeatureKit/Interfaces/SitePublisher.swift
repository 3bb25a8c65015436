package import ControlAPI
package import Releases
package import WebServer
package import Wire

/// Makes releases, and publishes them on all nodes. A nil host stands for the main site.
package protocol SitePublisher: Sendable {
    /// Reads an app's program from an archive, and adds it to `release` in the form that the nodes run. Blocks.
    func importProgram(from descriptor: Int32, into release: inout SiteAssembler) throws(ProgramImportFailure)

    /// Returns the translator of the rule files for the next release of a site.
    func translator(for host: HostName?) -> any SiteTranslator

    /// Publishes a site, and blocks until it is live or `shouldContinue` returns false.
    func publish(_ site: ImportedSite, _ options: PublishOptions, while shouldContinue: @Sendable () -> Bool)
        -> PublishOutcome

    /// Removes those of the releases that are still previews. Doesn't block.
    func removePreviews(_ releases: [ReleaseID], of host: HostName?)
}

/// Why an archive hasn't become an app's program.
package enum ProgramImportFailure: Error {
    case rejected(UploadResponse)
    case importFailed(ImportError)
}
