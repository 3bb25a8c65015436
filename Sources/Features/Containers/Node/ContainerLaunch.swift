internal import Settings

/// What the script `run` needs to know beside the image. `process.jq` reads it.
struct ContainerLaunch: Encodable, Equatable {
    var port: UInt16
    /// Replaces the image's `CMD`; nil to keep that.
    var args: [String]?
    var env: [String: String]
    var volumes: [String]
    /// Nil for the app's name.
    var hostname: String?
    /// Whether there is a folder.
    var program: Bool
    var `public`: Bool
    /// True if it may reach the databases. Nil otherwise, so that the launch of other apps stays the same.
    var database: Bool?

    /// The port of an image that names none. The program finds it in `PORT`.
    static let defaultPort: UInt16 = 8000

    /// - Parameter hasRun: Whether the folder has an executable called `run`.
    init(_ app: Configuration.App, _ release: ContainerRelease, hasRun: Bool, node: String) {
        let settings = app.container
        port = settings.port ?? release.summary.port ?? Self.defaultPort
        args = settings.command.isEmpty ? hasRun ? ["./run"] : nil : Self.arguments(of: settings.command)
        (env, volumes, program, `public`) = (
            app.environment, settings.volumes, release.program != nil, settings.isService
        )
        database = app.database == .none ? nil : true
        hostname = settings.isService ? ClusterNetwork.label(of: node) + ".internal" : nil
    }

    /// Splits a command into words, because the image may have no shell, and its entry point expects words. A command
    /// that needs more of a shell than quotes gets one.
    static func arguments(of command: String) -> [String] {
        let shell = ["/bin/sh", "-c", command]
        var (words, word, quote) = ([String](), String?.none, Character?.none)
        for character in command + " " {
            switch (character, quote) {
            case (quote, _): quote = nil
            case ("$", "\""), ("`", "\""), ("\\", "\""): return shell
            case (_, .some): word?.append(character)
            case ("\"", nil), ("'", nil): (word, quote) = (word ?? "", character)
            case (" ", nil), ("\t", nil): (words, word) = (words + [word].compactMap { $0 }, nil)
            case _ where "$`\\|&;<>(){}[]*?~#".contains(character) || character.isNewline: return shell
            default: word = (word ?? "") + String(character)
            }
        }
        let setsVariable = words.first.map { $0.contains("=") && !$0.hasPrefix("-") } == true
        return quote != nil || setsVariable ? shell : words
    }
}
