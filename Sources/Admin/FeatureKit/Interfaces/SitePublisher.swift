package import ControlAPI
package import Releases
package import WebServer
package import Wire

/// Makes releases, and publishes them on all nodes. A nil host stands for the main site.
package protocol SitePublisher: Sendable {
    /// Reads an app's program from an archive, and adds it to `release` in the form that the nodes run. Blocks.
    /// - Parameter hasImage: Whether the app runs in a container image, so that it needs no file `run`.
    func importProgram(from descriptor: Int32, hasImage: Bool, into release: inout SiteAssembler)
        throws(ProgramImportFailure)

    /// Returns the translator of the rule files for the next release of a site.
    func translator(for host: HostName?) -> any SiteTranslator

    /// Publishes a site, and blocks until it is live or `shouldContinue` returns false.
    func publish(_ site: ImportedSite, _ options: PublishOptions, while shouldContinue: @Sendable () -> Bool)
        -> PublishOutcome

    /// Removes those of the releases that are still previews. Doesn't block.
    func removePreviews(_ releases: [ReleaseID], of host: HostName?)
}

/// The job that adds an app's container image to each program that is published. The daemon finds it among the jobs.
package protocol ProgramCompleter: Sendable {
    /// Calls `publish` with the release to publish for a host, which is `site` unless the host is that of an app with an
    /// image. Blocks, perhaps for a download, until `reportProgress` returns false.
    func complete(
        _ site: ImportedSite, of host: HostName, reportProgress: (PublishProgress) -> Bool,
        publish: (ImportedSite) -> PublishOutcome
    ) -> PublishOutcome
}

/// Why an archive hasn't become an app's program.
package enum ProgramImportFailure: Error {
    case rejected(UploadResponse)
    case importFailed(ImportError)
}
