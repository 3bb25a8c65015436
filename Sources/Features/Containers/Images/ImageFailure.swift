internal import LinuxPlatform
internal import Outside
internal import Settings

/// Why an image can't be had, or can't run.
package struct ImageFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The cause and the fix, in full sentences without secrets.
    package let description: String
    /// Whether it may end without a change of the settings.
    package var isTransient = false
    /// Whether the image only lacks the processor that was asked for.
    var lacksProcessor = false

    init(_ description: String, isTransient: Bool = false) {
        (self.description, self.isTransient) = (description, isTransient)
    }

    static let cancelled = Self("The download was interrupted. Try again.", isTransient: true)
    static let noSpace = Self("This Pi's card is too full for the image. Free some space.", isTransient: true)

    static func wrongProcessor(_ name: String, _ processor: Processor, found: String? = nil) -> Self {
        let actual = found.map { "is for \(RemoteText.sanitized($0)), not" } ?? "has no version"
        var failure = Self(
            "The image \(name) \(actual) for linux/\(processor). Choose one that is, or build yours with "
                + "`docker build --platform linux/\(processor)`.")
        failure.lacksProcessor = true
        return failure
    }

    static func helper(_ unit: String, _ error: SystemError) -> Self {
        Self(
            "\(unit) doesn't answer (\(error.reason)). `systemctl status \(unit)` on that Pi shows why.",
            isTransient: true)
    }

    /// Explains skopeo's last line. `name` is the image as the owner wrote it.
    static func registry(_ line: String, image name: String, _ login: RegistrySettings, _ processor: Processor) -> Self
    {
        let server = ImageReference(name)?.registry ?? ""
        // The line repeats the image's name, which must not count as a clue.
        let clues = line.replacing(ImageReference(name)?.repository ?? name, with: "").lowercased()
        func has(_ words: String...) -> Bool { words.contains { clues.contains($0) } }
        let signIn = "run `bramble config edit`, and add a [[registry]] with server = \"\(server)\" and your login"
        if has("toomanyrequests", "too many requests") {
            let advice = login.login.isEmpty ? " For a higher limit, \(signIn)." : ""
            return Self(
                "\(server) has refused \(name), because there were too many downloads. Its limit lasts for some hours.\(advice)",
                isTransient: true)
        }
        if has("no image found in") { return wrongProcessor(name, processor) }
        if has("manifest unknown", "name unknown") {
            return Self("\(server) has no image \(name). Check its name, and the tag after the colon.")
        }
        if has("invalid username/password"), !login.login.isEmpty {
            return Self("\(server) has refused the login of the registry \(login.name). Correct its user and password.")
        }
        if has("denied", "unauthorized", "forbidden", "invalid username/password") {
            let advice = login.login.isEmpty ? "If it is private, \(signIn)" : "Check that your login may read it"
            return Self("\(server) has no image \(name), or it is private. Check its name. \(advice).")
        }
        if has("no space left") { return noSpace }
        if has("http response to https client") {
            return Self(
                "\(server) has no TLS. To use it anyway, add a [[registry]] with server = \"http://\(server)\".")
        }
        let detail = RemoteText.sanitized(String(line.suffix(200)), hiding: [login.password])
        if has("x509:") {
            return Self("The certificate of \(server) isn't trusted here: \(detail)", isTransient: true)
        }
        if has("dial tcp", "timeout", "deadline exceeded") {
            return Self(
                "\(server) can't be reached. Check the image's name and your Internet connection.",
                isTransient: true)
        }
        return Self("The image \(name) can't be downloaded: \(detail)", isTransient: true)
    }

    /// Explains the response `error KIND DETAIL` of the script `pack`.
    static func packing(_ response: some StringProtocol) -> Self {
        let words = response.split(separator: " ", maxSplits: 2)
        switch words.dropFirst().first {
        case "space": return noSpace
        case "limit": return Self("The image unpacks to more than 8 GB or a million files. Use a smaller one.")
        case "content":
            let detail = RemoteText.sanitized(words.dropFirst(2).joined())
            return Self("The image can't be unpacked: \(detail)")
        default:
            return Self(
                "Unpacking the image was stopped, probably for lack of memory. Stop another app, or lower its memory.",
                isTransient: true)
        }
    }
}
