/// A static site generator. Used to detect unbuilt sources, which would expose templates and settings if published.
public struct SiteGenerator: Hashable, Sendable {
    /// The generator's name.
    public let name: String
    /// The usual build command and the folder that it writes.
    public let command: String, outputFolder: String
    /// The possible names of the configuration file. A built site may contain it too, so one of `markers` must also
    /// exist.
    private let configFiles: [String]
    /// Files, or folders with a trailing slash, that are typical of the sources.
    private let markers: [String]

    private init(_ name: String, _ command: String, _ outputFolder: String, configFiles: [String], markers: [String]) {
        (self.name, self.command, self.outputFolder) = (name, command, outputFolder)
        (self.configFiles, self.markers) = (configFiles, markers)
    }

    private init(npm name: String, _ outputFolder: String, config: String) {
        let configFiles = ["js", "mjs", "cjs", "ts", "mts"].map { "\(config).\($0)" }
        self.init(name, "npm run build", outputFolder, configFiles: configFiles, markers: ["package.json"])
    }

    private static let jekyll = SiteGenerator(
        "Jekyll", "jekyll build", "_site", configFiles: ["_config.yml", "_config.yaml", "_config.toml"],
        markers: ["_layouts/", "_includes/", "_posts/", "_sass/", "Gemfile", "index.md", "index.markdown"])

    private static let hugo = SiteGenerator(
        "Hugo", "hugo", "public",
        configFiles: ["hugo.toml", "hugo.yaml", "hugo.yml", "hugo.json", "config.toml", "config/_default/"],
        markers: ["content/", "themes/"])

    /// The more specific ones first: several use `_config.yml`, `config.toml` or Vite.
    private static let all: [SiteGenerator] = [
        .init(
            "Hexo", "hexo generate", "public", configFiles: ["_config.yml"], markers: ["scaffolds/", "source/_posts/"]),
        jekyll,
        .init(
            "Hugo", "hugo", "public",
            configFiles: ["hugo", "config", "config/_default/hugo", "config/_default/config"].flatMap { name in
                ["toml", "yaml", "yml"].map { "\(name).\($0)" }
            } + ["hugo.json"], markers: ["archetypes/", "layouts/", "go.mod"]),
        .init("Zola", "zola build", "public", configFiles: ["config.toml", "zola.toml"], markers: ["templates/"]),
        hugo,
        .init("MkDocs", "mkdocs build", "site", configFiles: ["mkdocs.yml", "mkdocs.yaml"], markers: ["docs/"]),
        .init("Pelican", "pelican content", "output", configFiles: ["pelicanconf.py"], markers: ["content/"]),
        .init("mdBook", "mdbook build", "book", configFiles: ["book.toml"], markers: ["src/SUMMARY.md"]),
        .init("Quarto", "quarto render", "_site", configFiles: ["_quarto.yml"], markers: ["index.qmd"]),
        .init(npm: "Astro", "dist", config: "astro.config"),
        .init(npm: "Docusaurus", "build", config: "docusaurus.config"),
        .init(npm: "Eleventy", "_site", config: "eleventy.config"),
        // Eleventy's older configuration file is hidden, so it is never part of a site.
        .init(
            "Eleventy", "npm run build", "_site", configFiles: ["package.json"],
            markers: ["_includes/", "src/_includes/", "index.njk", "src/index.njk"]),
        .init(npm: "Gatsby", "public", config: "gatsby-config"),
        .init(npm: "Next.js", "out", config: "next.config"),
        .init(npm: "Nuxt", "dist", config: "nuxt.config"),
        .init(npm: "Vite", "dist", config: "vite.config"),
    ]

    /// Returns the generator whose unbuilt sources `site` clearly contains, or nil. `store` must hold the site's files.
    public static func detect(_ site: Manifest, in store: ObjectStore) -> SiteGenerator? {
        let hasPath = { ServedPaths.contains($0, in: site.files) }
        if let found = all.first(where: {
            $0.configFiles.contains(where: hasPath) && $0.markers.contains(where: hasPath)
        }) {
            return found
        }
        if let found = detectBundler(site, in: store) { return found }
        // Built sites have these names too, also next to `content/` and `themes/`, so they need more evidence.
        if ["config.yaml", "config.yml", "config.json"].contains(where: hasPath), hasPath("content/"),
            hasHugoSources(site)
        {
            return hugo
        }
        // Jekyll needs neither a configuration file nor its own layouts. Front matter in the index page then identifies
        // it.
        guard (jekyll.configFiles + jekyll.markers).contains(where: hasPath), let page = site.files["index.html"],
            let prefix = try? store.readPrefix(of: page.object, count: 6)
        else { return nil }
        return prefix.drop { $0 >= 0x80 }.starts(with: "---".utf8) ? jekyll : nil
    }

    /// Recognizes the bundlers that need no configuration file, by an index page with nothing that a browser can run.
    ///
    /// Any other script may be a built bundle, or a compiler that runs in the browser, so it rules out a match.
    private static func detectBundler(_ site: Manifest, in store: ObjectStore) -> SiteGenerator? {
        func hasPath(_ path: String) -> Bool { ServedPaths.contains(path, in: site.files) }
        func text(of path: String) -> String {
            guard let file = site.files[path], file.size <= 256 << 10, let bytes = try? store.read(file.object) else {
                return ""
            }
            return String(decoding: bytes, as: UTF8.self)
        }
        let isRust = hasPath("Trunk.toml") || hasPath("Cargo.toml")
        guard isRust || hasPath("package.json") else { return nil }
        let tags = HTMLTag.all(in: text(of: "index.html"))
        let scripts = tags.filter { (tag: HTMLTag) -> Bool in
            let type = tag.attributes["type"] ?? ""
            return tag.name == "script" && type != "importmap" && !type.hasSuffix("json")
        }
        if isRust, tags.contains(where: isTrunkAsset), scripts.allSatisfy(isTrunkAsset) {
            return SiteGenerator("Trunk", "trunk build --release", "dist", configFiles: [], markers: [])
        }
        // A rule can give a source file a JavaScript type, or serve another file in its place.
        guard hasPath("package.json"), !store.hasOwnRulesFile("_headers", in: site),
            !store.hasOwnRulesFile("_redirects", in: site), !scripts.isEmpty,
            scripts.allSatisfy({ loadsUncompiledSource($0, of: site) })
        else { return nil }
        let packageJSON = text(of: "package.json").lowercased()
        let name = ["Vite", "Parcel"].first(where: { packageJSON.contains("\"\($0.lowercased())\"") })
        return SiteGenerator(name ?? "a bundler", "npm run build", "dist", configFiles: [], markers: [])
    }

    /// Whether the tag is an input of Trunk, the Rust bundler, which replaces such tags when it builds.
    private static func isTrunkAsset(_ tag: HTMLTag) -> Bool { tag.attributes["data-trunk"] != nil }

    /// Whether a script tag asks the browser to run one of the site's TypeScript or JSX files.
    private static func loadsUncompiledSource(_ script: HTMLTag, of site: Manifest) -> Bool {
        let types: [String] = ["", "module", "text/javascript"]
        guard types.contains(script.attributes["type"] ?? ""), let source = script.attributes["src"] else {
            return false
        }
        let path = String(source.drop(while: { $0 == "." || $0 == "/" }))
        let extensions: [String] = [".ts", ".mts", ".tsx", ".jsx"]
        return extensions.contains(where: { path.hasSuffix($0) }) && site.files[path] != nil
    }

    /// Whether the site has a theme with Hugo's layout, or Markdown content and no index page that could render it.
    private static func hasHugoSources(_ site: Manifest) -> Bool {
        let hasIndexPage = site.hasIndexPage
        return site.files.contains { file in
            let parts = file.path.split(separator: "/")
            if parts.first == "content" { return !hasIndexPage && file.path.hasSuffix(".md") }
            return parts.count > 2 && parts[0] == "themes"
                && (parts[2] == "theme.toml" || parts[2] == "layouts" && file.path.hasSuffix(".html"))
        }
    }

    /// A user-facing message that explains why the sources were not published and how to build them.
    public var rejectionMessage: String {
        "this looks like the sources of a site that \(name) builds, so it wasn't published: visitors would see the templates "
            + "and settings. Run `\(command)`, and publish the folder \(outputFolder). To publish these files as they are, use --force."
    }
}
