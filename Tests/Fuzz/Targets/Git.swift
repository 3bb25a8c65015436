import Deploying
import Settings

@testable import DeploySources

/// Targets for the addresses of repositories, and for what the fetch sandbox reports.
extension FuzzTarget {
    /// Whatever a repository's files say, the folder stays inside it, and the version is safe in a URL.
    static let sourceDefaults = FuzzTarget("source-defaults", maxLength: 4096) {
        ["[build]\nbase = 'a'\ncommand = 'hugo'\npublish = '../b'\nenvironment.HUGO_VERSION = '0.150'", "v0.1.2"].map {
            Array($0.utf8)
        }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        let defaults = SourceDefaults(
            for: SourceSettings(), files: ["netlify.toml": text, "hugo.toml": text, ".hvm": text, "content/": ""])
        try require(!defaults.folder.split(separator: "/").contains(".."), "the folder leaves the repository")
        guard let version = defaults.hugoVersion else { return }
        try require(HugoVersion("\(version)") == version, "the version isn't read back")
        _ = version.archive(for: "arm64", in: text)
    }

    /// An accepted address can be neither an option nor another transport, and its identity starts with its host.
    static let gitAddress = FuzzTarget("git-address", maxLength: 600) {
        ["https://github.com/you/blog", "git@github.com:you/blog.git", "ssh://git@[fd00::1]:2222/a/b"].map {
            Array($0.utf8)
        }
    } check: { bytes throws(Violation) in
        guard let address = GitAddress(String(decoding: bytes, as: UTF8.self)) else { return }
        try require(bytes.allSatisfy { $0 > 0x20 && $0 < 0x7F }, "\(address) has a blank or a control character")
        try require(bytes.first != UInt8(ascii: "-") && !address.host.hasPrefix("-"), "\(address) is an option")
        try require(address.host.hasPrefix("[") || !address.description.contains("::"), "\(address) names a helper")
        try require(address.identity.hasPrefix(address.host + "/"), "\(address) has the identity of another host")
    }

    /// What is shown to people is printable, and only the repository's own host gets a pin.
    static let fetchResponse = FuzzTarget("fetch-response", maxLength: 4096) {
        let commit = String(repeating: "a", count: 40)
        return [
            "host-key example.org ssh-ed25519 AAAA\nbranch \(commit) main\ndefault main\nfile a\u{1}b\nok\n",
            "commit \(commit) A change\nlog Fetched.\narchive 10240\n",
            "error access https://example.org/a/theme not found\n",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let address = try require(GitAddress("git@example.org:a/b"), "the address isn't valid")
        let response = FetchResponse(bytes, from: GitRemote(address, token: "secret-token"))
        var texts = response.log
        if case .failure(let failure) = response.result { texts.append(failure.message) }
        try require(texts.joined().utf8.allSatisfy { (0x20..<0x7F).contains($0) }, "\(texts) isn't printable")
        try require(response.hostKeys.keys.allSatisfy { $0.contains("example.org") }, "another host is pinned")
        try require(response.heads.allSatisfy { $0.id.allSatisfy(\.isHexDigit) }, "a commit isn't hexadecimal")
    }
}
