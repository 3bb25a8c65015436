package import Wire

/// Examines the URLs in settings.
package enum URLText {
    /// Whether `text` is an `http` or `https` URL without credentials and fragment, in which nothing needs encoding.
    package static func isValid(_ text: String) -> Bool {
        origin(of: text) != nil
            && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !"\"#<>\\^`{|}".utf8.contains($0) }
    }

    /// Whether a URL names a host in the local network.
    package static func isLocal(_ url: String) -> Bool {
        guard let host = origin(of: url)?.host else { return false }
        if let address = IPAddress(host) { return !address.isPublic }
        let suffixes = [".local", ".localhost", ".lan", ".home", ".home.arpa", ".internal", ".fritz.box"]
        return !host.contains(".") || suffixes.contains(where: host.hasSuffix)
    }

    /// Returns the scheme, the host and the port of a URL; nil if they are invalid.
    package static func origin(of url: String) -> WebOrigin? {
        WebOrigin(
            url.prefix { $0 != "?" }.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(
                separator: "/"))
    }
}
