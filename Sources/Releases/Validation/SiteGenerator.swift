/// A program that builds a site from sources. Published as they are, the sources show visitors templates and settings.
public struct SiteGenerator: Hashable, Sendable {
    /// Its name.
    public let name: String
    /// The usual command, and the folder that it makes.
    public let command: String, folder: String
    /// Its settings file is one of these. A built site may contain that, too, so one of `evidence` must also be there.
    private let settings: [String]
    /// Files, or folders with a slash at the end.
    private let evidence: [String]

    private init(_ name: String, _ command: String, _ folder: String, settings: [String], evidence: [String]) {
        (self.name, self.command, self.folder) = (name, command, folder)
        (self.settings, self.evidence) = (settings, evidence)
    }

    private init(npm name: String, _ folder: String, config: String) {
        let settings = ["js", "mjs", "cjs", "ts", "mts"].map { "\(config).\($0)" }
        self.init(name, "npm run build", folder, settings: settings, evidence: ["package.json"])
    }

    private static let jekyll = SiteGenerator(
        "Jekyll", "jekyll build", "_site", settings: ["_config.yml", "_config.yaml", "_config.toml"],
        evidence: ["_layouts/", "_includes/", "_posts/", "_sass/", "Gemfile", "index.md", "index.markdown"])

    /// The more specific ones first: several use `_config.yml`, `config.toml` or Vite.
    private static let all: [SiteGenerator] = [
        .init(
            "Hexo", "hexo generate", "public", settings: ["_config.yml"], evidence: ["scaffolds/", "source/_posts/"]),
        jekyll,
        .init(
            "Hugo", "hugo", "public",
            settings: ["hugo", "config", "config/_default/hugo", "config/_default/config"].flatMap { name in
                ["toml", "yaml", "yml"].map { "\(name).\($0)" }
            } + ["hugo.json"], evidence: ["archetypes/", "layouts/", "go.mod"]),
        .init("Zola", "zola build", "public", settings: ["config.toml", "zola.toml"], evidence: ["templates/"]),
        .init(
            "Hugo", "hugo", "public",
            settings: ["hugo.toml", "hugo.yaml", "hugo.json", "config.toml", "config/_default/"],
            evidence: ["content/", "themes/"]),
        .init("MkDocs", "mkdocs build", "site", settings: ["mkdocs.yml", "mkdocs.yaml"], evidence: ["docs/"]),
        .init("Pelican", "pelican content", "output", settings: ["pelicanconf.py"], evidence: ["content/"]),
        .init("mdBook", "mdbook build", "book", settings: ["book.toml"], evidence: ["src/SUMMARY.md"]),
        .init("Quarto", "quarto render", "_site", settings: ["_quarto.yml"], evidence: ["index.qmd"]),
        .init(npm: "Astro", "dist", config: "astro.config"),
        .init(npm: "Docusaurus", "build", config: "docusaurus.config"),
        .init(npm: "Eleventy", "_site", config: "eleventy.config"),
        // Its older settings file is hidden, and so never part of a site.
        .init(
            "Eleventy", "npm run build", "_site", settings: ["package.json"],
            evidence: ["_includes/", "src/_includes/", "index.njk", "src/index.njk"]),
        .init(npm: "Gatsby", "public", config: "gatsby-config"),
        .init(npm: "Next.js", "out", config: "next.config"),
        .init(npm: "Nuxt", "dist", config: "nuxt.config"),
        .init(npm: "Vite", "dist", config: "vite.config"),
    ]

    /// The generator whose sources a site clearly is; nil for any other site. `store` has the site's files.
    public static func of(_ site: Manifest, in store: ObjectStore) -> SiteGenerator? {
        let has = { ServedPaths.has($0, in: site.files) }
        if let found = all.first(where: { $0.settings.contains(where: has) && $0.evidence.contains(where: has) }) {
            return found
        }
        // Jekyll needs neither a settings file nor layouts of its own. Then the front matter of the first page shows it.
        guard (jekyll.settings + jekyll.evidence).contains(where: has), let page = site.files["index.html"],
            let beginning = try? store.beginning(of: page.object, count: 6)
        else { return nil }
        return beginning.drop { $0 >= 0x80 }.starts(with: "---".utf8) ? jekyll : nil
    }

    /// Why such a site isn't published, and what to do, for people.
    public var refusal: String {
        "this looks like the sources of a site that \(name) builds, so it wasn't published: visitors would see the templates "
            + "and settings. Run `\(command)`, and publish the folder \(folder). To publish these files as they are, use --force."
    }
}
