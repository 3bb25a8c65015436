internal import Settings

/// The files of a site that have its redirects, headers and passwords.
package enum RuleFileNames {
    /// Those that the web server reads.
    package static let served = ["_redirects", "_headers"]
    /// Those that are translated when a site is published.
    package static let translated = [NetlifyProject.importName, NetlifyFile.name]
}
