internal import Glibc
public import SiteRules

/// Looks for the intended start page of files that have no index page, or whose index page is a bundler's input.
public struct StartPageSearch {
    /// Returns the names in a folder. The paths and names of folders end with a slash; the root's path is empty.
    private let list: (String) -> [String]
    private var remainingFolders = 500

    private static let maxResults = 4
    private static let maxDepth = 5
    private static let bundlerFolders = ["dist/", "build/", "out/", "_site/"]
    private static let likelyFolders = bundlerFolders + ["public/", "site/", "public_html/", "www/", "html/", "docs/"]
    private static let ignoredFolders: Set<String> = [
        "node_modules/", "bower_components/", "vendor/", "venv/", "coverage/", "htmlcov/", "themes/", "layouts/",
        "templates/", "_layouts/", "_includes/", "__MACOSX/",
    ]

    /// Returns the candidates' paths, the most likely first.
    static func candidates(in site: Manifest, headers: @autoclosure () -> HeaderRules = HeaderRules()) -> [String] {
        guard !site.hasIndexPage || site.files["package.json"] != nil else { return [] }
        var search = StartPageSearch { names(in: $0, of: site.files) }
        return search.pages(headers: headers())
    }

    /// Returns the candidates in a directory that hasn't been imported.
    public static func candidates(inDirectory root: String, headers: @autoclosure () -> HeaderRules) -> [String] {
        guard access(root + "/index.html", F_OK) != 0 || access(root + "/package.json", F_OK) == 0 else { return [] }
        var search = StartPageSearch { folder in
            (try? DirectoryListing.read(SiteImporter.openDirectory(root + "/" + folder)))?.markedNames ?? []
        }
        return search.pages(headers: headers())
    }

    private init(list: @escaping (String) -> [String]) { self.list = list }

    /// A page with a password of its own is no candidate, because the rule wouldn't match its new path.
    private mutating func pages(headers: HeaderRules) -> [String] {
        let isAllPrivate = headers.credentials(for: "/", path: nil) != nil
        return pages(in: "").filter { path in
            let page = StartPage(path)
            return isAllPrivate
                || !(page.isIndex ? page.ancestors : page.roots).contains { headers.protects(path, below: $0) }
        }
    }

    /// `isTop` means that the folders above contain nothing else.
    private mutating func pages(in folder: String, depth: Int = 0, isTop: Bool = true) -> [String] {
        guard depth <= Self.maxDepth, remainingFolders > 0 else { return [] }
        remainingFolders -= 1
        let names = list(folder).filter { !$0.hasPrefix(".") && !Self.ignoredFolders.contains($0) }
        let html = names.filter {
            [".html", ".htm"].contains(where: $0.lowercased().hasSuffix) && !$0.hasPrefix("404.")
        }
        func page(_ stem: String) -> String? {
            html.last { [stem + ".html", stem + ".htm"].contains($0.lowercased()) }
        }
        let isProject = names.contains("package.json")
        let index = html.last(where: SiteImporter.indexPageNames.contains) ?? page("index")
        let named = index ?? (isTop ? ["default", "home", "main", "start"].compactMap(page).first : nil)
        var folders = (index == nil ? Self.likelyFolders : isProject ? Self.bundlerFolders : []).filter(names.contains)
        if named == nil { folders += names.filter { $0.hasSuffix("/") && !Self.likelyFolders.contains($0) } }
        if isProject {
            // Create React App and Vue CLI keep their page template in `public`.
            let hasTemplate = list(folder + "src/").contains { $0.hasPrefix("App.") }
            folders.removeAll { $0 == "src/" || hasTemplate && $0 == "public/" }
        }
        var found: [String] = []
        for name in folders where found.count < Self.maxResults {
            found += pages(in: folder + name, depth: depth + 1, isTop: isTop && names.count == 1)
        }
        if let own = named ?? (isTop && html.count == 1 ? html.first : nil),
            !SiteImporter.indexPageNames.contains(folder + own)
        {
            found.append(folder + own)
        }
        return Array(found.prefix(Self.maxResults))
    }

    private static func names(in folder: String, of files: Manifest.Entries) -> [String] {
        func seek(_ path: String) -> Int {
            partitionPoint(of: files.count) { files[$0].path.utf8.lexicographicallyPrecedes(path.utf8) }
        }
        var (names, position) = ([String](), seek(folder))
        while position < files.count, files[position].path.utf8.starts(with: folder.utf8) {
            let rest = files[position].path.utf8.dropFirst(folder.utf8.count)
            let name = String(decoding: rest.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
            let isFolder = name.utf8.count < rest.count
            names.append(isFolder ? name + "/" : name)
            // "0" is the byte after the slash.
            position = max(position + 1, isFolder ? seek(folder + name + "0") : 0)
        }
        return names
    }
}
