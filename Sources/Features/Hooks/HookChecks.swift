internal import ControlAPI
internal import Glibc
internal import Settings
internal import SystemPackage

/// Checks that the user's hooks can be run.
enum HookChecks {
    /// A finding for each configured hook.
    static func findings(_ hooks: HookSettings) -> [Finding] {
        HookKind.allCases.compactMap { kind in
            kind.command(in: hooks).first.map { checkProgram($0, subject: "hook \(kind.key)") }
        }
    }

    private static let unaffected = "the floating address still moves"

    /// Checks that a program exists, is executable, and is not world-writable.
    static func checkProgram(_ path: String, subject: String) -> Finding {
        let status: Stat
        do { status = try Stat(path) } catch {
            return .problem(
                subject, "\(path): \(error)", unaffected: unaffected,
                advice: "Put the program there, or correct the path in [hooks].")
        }
        guard status.type == .regular else {
            return .problem(
                subject, "\(path) isn't a file", unaffected: unaffected, advice: "Set the path of a program in [hooks]."
            )
        }
        guard status.permissions.rawValue & 0o111 != 0, faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0 else {
            return .problem(
                subject, "\(path) isn't executable", unaffected: unaffected, advice: "chmod a+x \(path).")
        }
        if let writablePath = worldWritablePath(path, status.permissions) {
            return .problem(
                subject, "everyone on this machine can change \(writablePath), and bramble runs it",
                unaffected: unaffected, advice: "chmod o-w \(writablePath).")
        }
        return .good(subject, path)
    }

    /// The file or its first ancestor that is world-writable. Sticky directories don't count: they protect their
    /// entries.
    private static func worldWritablePath(_ path: String, _ mode: FilePermissions) -> String? {
        if mode.contains(.otherWrite) { return path }
        var ancestor = path
        while let slash = ancestor.lastIndex(of: "/") {
            ancestor = slash == ancestor.startIndex ? "/" : String(ancestor[..<slash])
            if let mode = try? Stat(ancestor).permissions, mode.contains(.otherWrite), !mode.contains(.saveText) {
                return ancestor
            }
            if ancestor == "/" { return nil }
        }
        return nil
    }
}
