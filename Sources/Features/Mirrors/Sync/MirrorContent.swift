internal import Outside
internal import Releases
internal import Settings
internal import WebServer

/// The files of a release that belong into a bucket, and what the site does that a bucket can't.
struct MirrorContent: Sendable {
    /// The headers that S3 stores with an object.
    private static let storedHeaders: Set = [
        "cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
    ]
    private static let maxHeaderSize = 1024
    private static let maxNamedHeaders = 8

    let export: SiteExport
    private(set) var files: [MirrorFile] = []
    private(set) var amount = MirrorStatus.Amount()
    private var withheld: [SiteExport.Visibility: Int] = [:]
    private var longNameCount = 0
    /// The number of pages that have a URL without their extension.
    private var cleanURLCount = 0
    private var lostHeaders: Set<String> = []

    /// Goes through all files, which takes seconds for a large site. It reads none of them.
    init(_ export: SiteExport, prefix: String) {
        self.export = export
        for position in 0..<export.fileCount {
            let file = export.file(at: position)
            let visibility = export.visibility(of: file.path)
            if visibility != .open {
                withheld[visibility, default: 0] += 1
            } else if prefix.utf8.count + file.path.utf8.count > S3Response.maxKeySize {
                longNameCount += 1
            } else {
                add(file)
            }
        }
    }

    /// Whether S3 keeps a header, and can be sent it under a signature.
    static func isStorable(_ name: String, _ value: String) -> Bool {
        storedHeaders.contains(name) && (1...maxHeaderSize).contains(value.utf8.count)
            && value.utf8.allSatisfy { (0x20...0x7E).contains($0) }
    }

    /// Returns a sentence for each thing that differs in the bucket. None has the name of a file.
    func limitations(of target: MirrorTarget) -> [String] {
        let names = lostHeaders.sorted().prefix(Self.maxNamedHeaders).map { String($0.prefix(40)) }
        let headers = HumanFormat.list(names + (lostHeaders.count > names.count ? ["others"] : []))
        let counted: [(count: Int, noun: String, text: (String) -> String)] = [
            (withheld[.protected] ?? 0, "file", { "A bucket can't ask for a password, so it lacks \($0)." }),
            (export.redirectCount, "rule", { "A bucket can't follow the \($0) in _redirects." }),
            (withheld[.shadowed] ?? 0, "file", { "It lacks \($0) that a rule with ! or an app hides from visitors." }),
            (lostHeaders.count, "", { _ in "A bucket can't send these fields of _headers: \(headers)." }),
            (cleanURLCount, "page", { "It finds \($0) only with the extension: at /about.html, but not at /about." }),
            (longNameCount, "file", { "It lacks \($0) with a name that is too long for a bucket." }),
            (target.appPaths.count, "", { _ in "A bucket can't run apps." }),
            (target.options.hasListings ? 1 : 0, "", { _ in "A bucket shows no listings of folders." }),
            (
                target.options.fallback == nil ? 0 : 1, "",
                { _ in "A bucket doesn't know the fallback page. Make that its error document." }
            ),
        ]
        return counted.filter { $0.count > 0 }.map { $0.text(HumanFormat.count($0.count, $0.noun)) }
    }

    private mutating func add(_ file: SiteFile) {
        // The other headers follow from the name and the content.
        var inputs = [file.object.description, file.mediaType]
        for (name, value) in export.ruleHeaders(of: file) {
            if Self.storedHeaders.contains(name) { inputs += [name, value ?? ""] }
            if let value, !Self.isStorable(name, value) { lostHeaders.insert(name) }
        }
        let isHTML = file.mediaType.hasPrefix("text/html")
        let name = file.path.split(separator: "/").last ?? ""
        if isHTML, name != "index.html", name != "404.html" { cleanURLCount += 1 }
        let isPage = isHTML || file.mediaType.contains("xml") && !file.mediaType.hasPrefix("image/")
        files.append(
            MirrorFile(
                key: file.path, position: file.position, size: file.size, version: MirrorMark.hash(inputs),
                isPage: isPage))
        (amount.files, amount.bytes) = (amount.files + 1, amount.bytes + file.size)
    }
}
