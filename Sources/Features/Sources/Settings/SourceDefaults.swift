internal import Deploying
internal import Settings

/// The build settings of a new source, completed from its repository's files.
struct SourceDefaults: Sendable {
    /// The source's own build command and folder, or the suggested ones. They are valid settings.
    private(set) var command: String, folder: String
    /// The source's own image, or the suggested one.
    private(set) var image: String
    /// Whether the build may run Hugo.
    private(set) var usesHugo = false
    /// The version that the repository names.
    let hugoVersion: HugoVersion?
    /// A warning about a setting that wasn't taken.
    private(set) var note: String?

    /// Completes `source`. `files` has untrusted texts by path, and the paths of folders end with a slash.
    /// - Parameter needsImage: Whether the node lacks a recipe's tools, and can run its image instead.
    init(for source: SourceSettings, files: [String: String], needsImage: (ProjectRecipe) -> Bool = { _ in false }) {
        (command, folder, image) = (source.buildCommand, source.folder, source.image)
        // A folder that is in the repository has the finished site or its project. Any other is made by the build.
        let isCommitted = files[source.folder + "/"] != nil
        let root = isCommitted && source.buildCommand.isEmpty ? source.folder : ""
        let netlify = files[Self.join(root, "netlify.toml")].flatMap { try? NetlifyFile(Array($0.utf8)) }
        let base = Self.join(root, netlify?.base ?? "")
        let hugo = HugoProject(files, folder: base)
        hugoVersion = netlify?.environment["HUGO_VERSION"].flatMap { HugoVersion($0) } ?? hugo.version
        let recipe = source.app.isEmpty && base.isEmpty ? ProjectRecipe.recognize(files) : nil
        let usesImage = recipe.map { $0.kind == .site && (!source.image.isEmpty || needsImage($0)) } ?? false
        // These generators' top-level index.html is a source. Any other may be the finished page.
        let pageIsSource = source.folder.isEmpty && ["Jekyll", "Vite", "Parcel"].contains(recipe?.name)
        func hasFinishedPage(in folder: String) -> Bool {
            files[Self.join(folder, "index.html")] != nil && !(pageIsSource && folder.isEmpty)
        }

        if command.isEmpty, source.app.isEmpty {
            let hasPage = files[Self.join(base, "index.html")] != nil
            let build =
                netlify?.command.map { Self.withPackages($0, of: recipe, usesImage: usesImage) }
                ?? (hugo.isSite && !hasPage ? hugo.command : "")
            let output = netlify?.publish ?? (hugo.isSite && !build.isEmpty ? hugo.outputFolder : "")
            // Netlify once took `publish` from the repository's root.
            let made = Self.join(output).hasPrefix(base + "/") ? Self.join(output) : Self.join(base, output)
            if !hasFinishedPage(in: folder) {
                adopt(
                    build.isEmpty ? "" : Self.preamble(base, netlify?.environment ?? [:]) + build,
                    folder: folder.isEmpty || isCommitted ? made : folder)
            } else if !build.isEmpty || made != root {
                note =
                    "The files are published as they are, because they have an index.html. To use the build settings "
                    + "in netlify.toml, copy them to the source's build and folder."
            }
        }
        if let recipe, usesImage { adopt(recipe, hasPage: hasFinishedPage(in: folder)) }
        usesHugo = !command.isEmpty && (hugo.isSite || command.split { !$0.isLetter }.contains("hugo"))
    }

    private mutating func adopt(_ recipe: ProjectRecipe, hasPage: Bool) {
        if command.isEmpty, hasPage {
            note = note ?? "The files are published as they are. \(recipe.advice(for: "[[source]]"))"
            return
        }
        // The image has Ruby, but no Jekyll.
        if command.isEmpty || command == "jekyll build" && image.isEmpty {
            adopt(recipe.build ?? "", folder: folder.isEmpty ? recipe.folder ?? "" : folder)
        }
        // The owner's own command may need the Pi's programs.
        let tools = ["npm", "npx", "node", "jekyll", "bundle", "hugo"]
        if image.isEmpty,
            command.split(whereSeparator: { !$0.isLetter }).contains(where: { tools.contains(String($0)) })
        {
            image = recipe.image
        }
    }

    private mutating func adopt(_ build: String, folder path: String) {
        guard let build = try? SourceRules.parseCommand(.string(build)),
            let path = try? Configuration.Git.parseFolder(.string(path)), build.isEmpty || !path.isEmpty
        else {
            note =
                "The repository's build settings aren't used. A build needs a command of at most 4 KB, and a folder "
                + "for the site inside the repository. Set the source's build and folder."
            return
        }
        (command, folder) = (build, path)
    }

    /// Netlify installs a project's packages before it runs `command`, and puts npm's programs on its PATH.
    private static func withPackages(_ command: String, of recipe: ProjectRecipe?, usesImage: Bool) -> String {
        guard let install = recipe?.siteInstallCommand, !command.isEmpty else { return command }
        let isNPM = install.hasPrefix("npm ")
        if isNPM, command.hasPrefix("npm ") { return "\(install) && \(command)" }
        // Outside an image, npm may be missing, and the gems are the system's.
        guard usesImage else { return command }
        return install + (isNPM ? #" && export PATH="$PWD/node_modules/.bin:$PATH" && "# : " && ") + command
    }

    /// The shell commands that enter the base folder and set the variables, except those that select Netlify's tools.
    private static func preamble(_ base: String, _ environment: [String: String]) -> String {
        func quoted(_ text: String) -> String { "'\(text.replacing("'", with: "'\\''"))'" }
        let variables = environment.filter { name, _ in
            name.first?.isLetter == true && !name.hasSuffix("_VERSION")
                && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        }
        let assignments = variables.map { "\($0.key)=\(quoted($0.value))" }.sorted().joined(separator: " ")
        return (base.isEmpty ? "" : "cd \(quoted("./" + base)) && ")
            + (variables.isEmpty ? "" : "export \(assignments) && ")
    }

    private static func join(_ paths: String...) -> String {
        var parts: [Substring] = []
        for part in paths.flatMap({ $0.split(separator: "/") }) where part != "." {
            if part == "..", parts.last ?? ".." != ".." { parts.removeLast() } else { parts.append(part) }
        }
        return parts.joined(separator: "/")
    }
}
