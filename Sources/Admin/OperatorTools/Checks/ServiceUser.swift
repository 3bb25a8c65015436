internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The user that the systemd service runs as. File checks use its permissions, since root can read more than the
/// daemon.
package struct ServiceUser {
    /// The unit search path of systemd, in order of precedence.
    static let unitDirectories = [
        "/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
    ]
    private static let unitName = "bramble.service"

    /// The user whose file permissions apply; nil if this process can't switch users and checks with its own.
    private let user: FileCredentials.User?
    /// The value of `User=` in the unit, if set.
    private let configuredName: String?

    init(unitDirectories: [String] = Self.unitDirectories, canSwitchUser: Bool = FileCredentials.canImpersonate) {
        let configuredName = Self.readUserName(in: unitDirectories)
        self.configuredName = configuredName
        user = canSwitchUser ? configuredName.flatMap { FileCredentials.User($0) } ?? FileCredentials.User("0") : nil
    }

    /// The user in this machine's unit.
    package static var installed: Self { Self() }

    /// Runs `work` with the service's file permissions.
    package func withFilePermissions<Result>(_ work: () -> Result) -> Result {
        guard let user else { return work() }
        return FileCredentials.withCredentials(of: user, work)
    }

    /// The finding that says whose permissions the file checks use.
    var finding: Finding {
        guard let user else {
            return .good("files", "checked with this user's permissions; `sudo bramble check` uses the service's")
        }
        let userDescription =
            user.name == "root"
            ? "root, without root's right to ignore file permissions" : "\(user.name), the user in \(Self.unitName)"
        guard let configuredName, FileCredentials.User(configuredName) == nil else {
            return .good("files", "checked as \(userDescription)")
        }
        return .problem(
            "files",
            "the user \(TerminalText.escape(configuredName)) in \(Self.unitName) doesn't exist; checked as \(userDescription)",
            unaffected: "nothing: the daemon can't start", advice: "Create that user, or correct User= in the unit.")
    }

    /// The user who should own the service's files.
    var owner: String { user?.name ?? "root" }

    /// The effective `User=`: the last value in the unit and its drop-ins.
    private static func readUserName(in directories: [String]) -> String? {
        let unitFile: String? = directories.map { $0 + "/" + unitName }.first { (path: String) in
            access(path, F_OK) == 0
        }
        let dropIns = directories.reversed().reduce(into: [String: String]()) { pathsByName, directory in
            for name in Directory.names(in: "\(directory)/\(unitName).d") where name.hasSuffix(".conf") {
                pathsByName[name] = "\(directory)/\(unitName).d/\(name)"
            }
        }
        let files = [unitFile].compactMap { $0 } + dropIns.sorted { $0.key < $1.key }.map(\.value)
        let values = files.flatMap(userValues)
        return values.last.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// The values of `User=` in a unit or drop-in file.
    private static func userValues(in path: String) -> [String] {
        let bytes = (try? WholeFile.read(path, limit: 1 << 16)) ?? []
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").compactMap { line in
            let keyAndValue = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map { $0.drop { $0 == " " || $0 == "\t" } }
            guard keyAndValue.count == 2, keyAndValue[0].prefix(while: { $0 != " " && $0 != "\t" }) == "User" else {
                return nil
            }
            return String(keyAndValue[1].prefix { !$0.isWhitespace })
        }
    }
}
