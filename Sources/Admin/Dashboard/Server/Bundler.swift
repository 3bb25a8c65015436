/// Joins a JavaScript module and all that it can import into one script, which compresses much better than its parts.
///
/// Each module keeps its own scope and runs once, when it is first imported. The bundler only gets the embedded files,
/// so a failure shows in the unit tests.
struct Bundler {
    enum Failure: Error, Equatable {
        /// `ScriptModule` lists the supported forms.
        case unsupported(path: String, line: String)
        case missing(path: String)
        case notExported(name: String, path: String)
        case cycle([String])
    }

    private let sources: [String: [UInt8]]
    private var functions: [String: String] = [:]
    private var exports: [String: [String]] = [:]
    private var pendingFolders: [String] = []

    /// Returns the script for the module `entry`. `sources` has the modules by path.
    static func bundle(_ entry: String, sources: [String: [UInt8]]) throws(Failure) -> [UInt8] {
        var bundler = Bundler(sources: sources)
        try bundler.add(entry)
        while let folder = bundler.pendingFolders.popLast() {
            let paths = sources.keys.filter { $0.split(separator: "/").dropLast().joined(separator: "/") == folder }
            if paths.isEmpty { throw .missing(path: folder) }
            for path in paths { try bundler.add(path) }
        }
        // Sorted, so that all nodes send the same ETag.
        let modules = bundler.functions.sorted { $0.key < $1.key }.map { "\"\($0.key)\":\($0.value),\n" }
        let script = """
            const $modules={
            \(modules.joined())};
            const $started={},$import=async(path)=>$started[path]??=$modules[path]();
            await $import("\(entry)");

            """
        return Array(script.utf8)
    }

    private init(sources: [String: [UInt8]]) { self.sources = sources }

    /// Adds a module with its static imports, and returns the names that it exports.
    @discardableResult
    private mutating func add(_ path: String, importers: [String] = []) throws(Failure) -> [String] {
        if let names = exports[path] { return names }
        if importers.contains(path) { throw .cycle(importers + [path]) }
        guard let source = sources[path] else { throw .missing(path: path) }
        let module = try ScriptModule(path: path, source: source)
        var names = module.exports
        for dependency in module.dependencies {
            let available = try add(dependency.path, importers: importers + [path])
            if let name = dependency.names.first(where: { !available.contains($0) }) {
                throw .notExported(name: name, path: dependency.path)
            }
            if dependency.isExportedWhole { names += available }
        }
        (functions[path], exports[path]) = (module.function, names)
        pendingFolders += module.folders
        return names
    }
}
