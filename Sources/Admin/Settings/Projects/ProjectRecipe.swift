/// How to build or run a project in a container image, as its files suggest.
public struct ProjectRecipe: Codable, Hashable, Sendable {
    /// What a project gives.
    public enum Kind: String, CaseIterable, Codable, Sendable {
        /// A program that answers HTTP.
        case app
        /// Static files.
        case site
    }

    /// What the project is made with, such as "Node.js".
    public let name: String
    /// Whether it is run, or only built.
    public let kind: Kind
    /// The image.
    public let image: String
    /// The shell command that installs its packages and builds it; nil if it needs none.
    public var build: String?
    /// The folder with the built site.
    public var folder: String?
    /// The command that starts the app.
    public var command: String?
    /// The port that the app listens on, if it ignores `PORT`.
    public var port: UInt16?

    /// The first step of a site's ``build``, which installs its packages; nil if it needs none.
    public var siteInstallCommand: String? {
        guard kind == .site, let steps = build?.split(separator: " && "), steps.count > 1 else { return nil }
        return String(steps[0])
    }

    /// Whether the recipe depends on the content of a top-level file. Of the others, it only needs the names.
    public static func needsText(of name: String) -> Bool {
        ["package.json", "Gemfile", "requirements.txt", "Procfile", ".nvmrc"].contains(name)
            || name.hasSuffix(".csproj")
            || (ProjectFiles.scripts + ProjectFiles.pythonScripts).contains(name)
    }

    /// Returns the recipe for a project's top-level files, by name. Folders end with a slash. The texts are untrusted.
    public static func recognize(_ files: [String: String]) -> Self? {
        let project = ProjectFiles(files)
        return table.lazy.compactMap { $0(project) }.first
    }

    /// The first row that matches wins.
    private static let table: [@Sendable (ProjectFiles) -> Self?] = [
        jekyll, hugoModules, npmSite, node, dotnet, python,
    ]

    private static func jekyll(_ files: ProjectFiles) -> Self? {
        let hasGems = files.mentions("jekyll", in: "Gemfile") || files.mentions("github-pages", in: "Gemfile")
        let isPlain = files.has("_config.yml") && files.has("_posts/", "_layouts/") && !files.has("package.json")
        guard hasGems || isPlain else { return nil }
        let build =
            hasGems
            ? "bundle install && JEKYLL_ENV=production bundle exec jekyll build"
            : "gem install --conservative --no-document jekyll minima && JEKYLL_ENV=production jekyll build"
        return Self(name: "Jekyll", kind: .site, image: "ruby:3.3", build: build, folder: "_site")
    }

    /// Hugo itself comes from `hugo_version`. Its modules need Go.
    private static func hugoModules(_ files: ProjectFiles) -> Self? {
        guard files.has("go.mod"), !files.has("_vendor/"), files.has("content/", "layouts/", "archetypes/"),
            files.has("hugo.toml", "hugo.yaml", "hugo.json", "config.toml", "config.yaml", "config/")
        else { return nil }
        return Self(name: "Hugo with modules", kind: .site, image: "golang:1", build: "hugo --minify", folder: "public")
    }

    private static func npmSite(_ files: ProjectFiles) -> Self? {
        let generators = [
            ("astro", "Astro", "dist"), ("@11ty/eleventy", "Eleventy", "_site"), ("gatsby", "Gatsby", "public"),
            ("@docusaurus/core", "Docusaurus", "build"), ("hexo", "Hexo", "public"),
            ("@sveltejs/adapter-static", "SvelteKit", "build"), ("react-scripts", "React", "build"),
            ("@vue/cli-service", "Vue", "dist"), ("parcel", "Parcel", "dist"), ("vite", "Vite", "dist"),
        ]
        let servers = ["express", "fastify", "koa", "next", "nuxt", "@astrojs/node", "@sveltejs/adapter-node"]
        guard files.package?.scripts?["build"] != nil, !servers.contains(where: files.depends),
            let (_, name, folder) = generators.first(where: { files.depends(on: $0.0) })
        else { return nil }
        let build = files.npmInstall + " && npm run build"
        return Self(name: name, kind: .site, image: files.nodeImage, build: build, folder: folder)
    }

    private static func node(_ files: ProjectFiles) -> Self? {
        let (script, scripts) = (ProjectFiles.scripts.first { files.has($0) }, files.package?.scripts ?? [:])
        // Next to an index.html, a script may be the page's.
        let isServer = script.map { !files.has("index.html") || files.mentions(".listen(", in: $0) } == true
        guard let command = scripts["start"] != nil ? "npm start" : isServer ? script.map({ "node \($0)" }) : nil
        else { return nil }
        let steps =
            (files.dependencies.isEmpty ? [] : [files.npmInstall]) + (scripts["build"] == nil ? [] : ["npm run build"])
        return Self(
            name: "Node.js", kind: .app, image: files.nodeImage,
            build: steps.isEmpty ? nil : steps.joined(separator: " && "), command: command,
            port: script.flatMap { files.fixedPort(in: $0) })
    }

    private static func dotnet(_ files: ProjectFiles) -> Self? {
        guard let file = files.names.first(where: { $0.hasSuffix(".csproj") }) else { return nil }
        let version = files.number(after: "<TargetFramework>net", in: file) ?? 8
        let name = ShellWord.quoted("out/" + file.dropLast(".csproj".count) + ".dll")
        return Self(
            name: ".NET", kind: .app, image: "mcr.microsoft.com/dotnet/sdk:\(version).0",
            build: "dotnet publish \(ShellWord.quoted("./" + file)) --output out",
            command: "dotnet \(name) --contentRoot /app/out --urls http://0.0.0.0:$PORT")
    }

    private static func python(_ files: ProjectFiles) -> Self? {
        let script = ProjectFiles.pythonScripts.first { files.has($0) }
        let module = script?.dropLast(".py".count) ?? ""
        let command: String
        var port: UInt16?
        if let web = files.procfileCommand, script != nil || files.has("requirements.txt") {
            command = web
        } else if files.has("manage.py") {
            command = "python manage.py runserver --noreload 0.0.0.0:$PORT"
        } else if let script, files.mentions("FastAPI(", in: script) {
            command = "python -m uvicorn \(module):app --port $PORT"
        } else if let script, files.mentions("Flask(", in: script) {
            command = "python -m flask --app \(module) run --port $PORT"
        } else if let script {
            (command, port) = ("python \(script)", files.fixedPort(in: script))
        } else {
            return nil
        }
        let hasPackages = files.has("requirements.txt")
        return Self(
            name: "Python", kind: .app, image: "python:3.13-slim",
            build: hasPackages ? "pip install --target .packages --requirement requirements.txt" : nil,
            command: (hasPackages ? "PYTHONPATH=/app/.packages PATH=/app/.packages/bin:$PATH " : "") + command,
            port: port)
    }

    /// Says what the project looks like, and which lines it needs in a section such as `[[app]]`.
    public func advice(for section: String) -> String {
        let texts = [("image", image), ("build", build), ("folder", folder), ("command", command)]
        let lines = texts.compactMap { key, text in text.map { "\(key) = \(TOMLNode.string($0).line)" } }
        let list = HumanFormat.list(lines + (port.map { ["port = \($0)"] } ?? []))
        return
            "It looks like \(name). Run `bramble config edit`, and set \(TerminalText.escape(list)) under \(section)."
    }
}
