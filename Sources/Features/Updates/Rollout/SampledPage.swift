internal import FeatureKit
internal import NodeCore
internal import Outside
internal import Publishing
internal import Releases
internal import Settings
internal import Updates
internal import WebServer
internal import Wire

/// A request that a node in a trial has to answer like its judge.
struct SampledPage: Sendable {
    /// What the request is for.
    enum Subject: Sendable {
        /// The web server itself. Its health page counts whatever the status, because a drained node sends 503.
        case server
        /// A file that every visitor gets, with the site that has it.
        case file(SiteFile, SiteExport)
        /// A file that needs a password, which the request doesn't have.
        case privateFile
        /// An app's check, through the proxy. Only the status counts.
        case app(String)
    }

    /// Larger files aren't requested.
    private static let maxFileSize = 256 << 10
    private static let maxHostCount = 8
    private static let maxAppCount = 8
    /// How many files of a site are considered, evenly spread over its manifest.
    private static let candidateCount = 64

    let subject: Subject
    let request: PageRequest
    /// Names the request in messages, which must not show the paths of private files.
    let key: String

    /// The release that has the file.
    var release: ReleaseID? { if case .file(_, let export) = subject { export.release } else { nil } }

    private init(_ subject: Subject, host: HostName?, path: String, isSecure: Bool) {
        self.subject = subject
        let maxBodySize: Int? = if case .file = subject { 2 * Self.maxFileSize } else { nil }
        // The main site answers for every other name, and a redirect must not depend on the node's address.
        request = PageRequest(
            host: host ?? HostName("localhost"), path: path, isSecure: isSecure, maxBodySize: maxBodySize)
        let name =
            switch subject {
            case .server, .file: (host?.description ?? "") + path
            case .privateFile: "a private page" + (host.map { " of \($0)" } ?? "")
            case .app(let name): "the check of the app \"\(name)\""
            }
        key = name + (isSecure ? " over HTTPS" : "")
    }

    /// Chooses the requests from what this node serves: a few files of each site, and the apps' checks.
    static func all(_ snapshot: NodeView, in context: any FeatureContext, includesMainSite: Bool = true) -> [Self] {
        let (configuration, site) = (snapshot.configuration, context.sites.served)
        let hasHTTPS = configuration.https.isEnabled && context.service.hasCertificate
        let isSecure = hasHTTPS && configuration.https.redirectsHTTP
        let main = includesMainSite ? files(of: site, host: nil, count: 5, isSecure: isSecure, configuration) : []
        var pages = [Self(.server, host: nil, path: "/.bramble/health", isSecure: isSecure)] + main
        if hasHTTPS {
            pages += pages.prefix(2).map { Self($0.subject, host: nil, path: $0.request.path, isSecure: !isSecure) }
        }
        let hosts = (snapshot.node?.site.hosts ?? []).compactMap(\.site)
        let hostSites = hosts.compactMap { host in site.virtualHostSite(of: host).map { (host, $0) } }
        for (host, hostSite) in hostSites.prefix(maxHostCount) {
            pages += files(of: hostSite, host: host, count: 2, isSecure: isSecure, configuration)
        }
        return pages + configuration.apps.compactMap { check(of: $0, isSecure: isSecure) }.prefix(maxAppCount)
    }

    /// Describes a response by the parts that must be the same on all nodes.
    func describe(_ response: OutsideHTTPResponse) -> Sample.Page {
        switch subject {
        case .server where response.headers["x-served-by"] != nil: return Self.page(status: 200)
        case .file(let file, _) where response.status == 200:
            let type = Self.comparedType(of: file, in: response)
            return Self.page(status: 200, type: type, content: ObjectID(hashing: response.body))
        case .file where (300..<400).contains(response.status):
            let location = Array((response.headers["location"] ?? "").utf8)
            return Self.page(status: response.status, content: ObjectID(hashing: location))
        default: return Self.page(status: response.status)
        }
    }

    /// Returns what the release says that the response must be, for a node without a judge; nil if it doesn't say.
    /// - Parameter response: What the node has answered. A rule may explain why that isn't the file.
    func expectation(given response: OutsideHTTPResponse?, redirectsHTTP: Bool) -> Sample.Page? {
        if case .server = subject { return Self.page(status: 200) }
        guard request.isSecure || !redirectsHTTP else { return nil }
        switch subject {
        case .server, .app: return nil
        // A rule can answer instead, but a private file must never be sent.
        case .privateFile: return response?.status == 200 ? Self.page(status: 401) : nil
        case .file(let file, let export):
            if let response, export.redirectCount > 0, response.status < 500, response.headers["etag"] != file.etag {
                return nil
            }
            // The release doesn't determine the type: `_headers` can set any.
            return Self.page(status: 200, type: Self.comparedType(of: file, in: response), content: file.object)
        }
    }

    private static func page(status: Int, type: String = "", content: ObjectID? = nil) -> Sample.Page {
        Sample.Page(status: status, contentType: type, digest: content?.bytes ?? [])
    }

    /// Returns the response's media type without parameters for HTML and CSS files, which browsers accept with only
    /// one type. It is empty for other files, because a new version may correct their types.
    private static func comparedType(of file: SiteFile, in response: OutsideHTTPResponse?) -> String {
        guard file.path.hasSuffix(".html") || file.path.hasSuffix(".css") else { return "" }
        let field = response?.headers["content-type"] ?? ""
        return field.prefix { $0 != ";" && $0 != " " }.lowercased()
    }

    /// Returns the front page, `count` other public files at most, and one private file.
    private static func files(
        of site: ServedSite, host: HostName?, count: Int, isSecure: Bool, _ configuration: Configuration
    ) -> [Self] {
        let export = SiteExport(of: site, host: host) { configuration.pathsWithoutFiles(on: host, release: $0) }
        guard let export, export.fileCount > 0 else { return [] }
        let stride = (export.fileCount + candidateCount - 1) / candidateCount
        let spread = Swift.stride(from: 0, to: export.fileCount, by: stride).map(export.file)
        let front = frontPage(of: export)
        let candidates = [front].compactMap { $0 } + spread.filter { $0 != front }
        func path(_ file: SiteFile) -> String {
            file == front ? "/" : "/" + URLEncoding.encode(file.path, keepingSlashes: true)
        }
        let open = candidates.filter { $0.size <= maxFileSize && export.visibility(of: $0.path) == .open }
        let chosen = Swift.stride(from: 0, to: open.count, by: max(1, open.count / count)).prefix(count + 1)
        let hidden = candidates.first { export.visibility(of: $0.path) == .protected }
        return chosen.map { Self(.file(open[$0], export), host: host, path: path(open[$0]), isSecure: isSecure) }
            + [hidden].compactMap { $0 }.map { Self(.privateFile, host: host, path: path($0), isSecure: isSecure) }
    }

    /// Finds `index.html` in the manifest, which is sorted by the bytes of the paths.
    private static func frontPage(of export: SiteExport) -> SiteFile? {
        var range = 0..<export.fileCount
        while !range.isEmpty {
            let file = export.file(at: range.lowerBound + range.count / 2)
            if file.path == "index.html" { return file }
            let isBefore = file.path.utf8.lexicographicallyPrecedes("index.html".utf8)
            range = isBefore ? file.position + 1..<range.upperBound : range.lowerBound..<file.position
        }
        return nil
    }

    /// Returns the request that the proxy turns into an app's check; nil if no route leads there.
    private static func check(of app: Configuration.App, isSecure: Bool) -> Self? {
        guard !app.healthCheckPath.isEmpty else { return nil }
        let anyHost: [(HostName?, String)] = app.path.isEmpty ? [] : [(app.healthCheckHost, app.path)]
        for (host, route) in app.allRoutes.map({ ($0.host, $0.path) }) + anyHost {
            let prefix = route.hasSuffix("/") ? String(route.dropLast()) : route
            let encoded = URLEncoding.encode(prefix, keepingSlashes: true)
            let path = (app.stripsPrefix ? encoded : "") + app.healthCheckPath
            if (path + "/").hasPrefix(encoded + "/") {
                return Self(.app(app.name), host: host, path: path, isSecure: isSecure)
            }
        }
        return nil
    }
}
