import ArgumentParser
import ClusterState
import ControlAPI
import OperatorTools
import Settings
import Wire

/// The options of `bramble password` for the dashboard's passwords.
struct DashboardPasswordOptions: ParsableArguments {
    @Flag(name: .long, help: "Set the dashboard's admin password, on all nodes. Only root may.")
    var admin = false

    @Flag(name: .long, help: "Set the dashboard's read-only password, which shows the statistics.")
    var readOnly = false

    @Flag(name: .long, help: "Remove the admin or the read-only password.")
    var remove = false

    /// The role whose password is meant; nil if it is one for private pages.
    var role: DashboardRole? { admin ? .admin : readOnly ? .read : nil }

    func validate() throws {
        if admin && readOnly { throw ValidationError("Use --admin or --read-only, not both.") }
        if remove && role == nil { throw ValidationError("Use --remove with --admin or --read-only.") }
    }

    /// Checks a new password and returns its hash. Some editors start a file with a byte order mark, which is dropped.
    /// With `trims`, so are the blanks around the password, unless it is too short without them.
    static func hash(_ text: String, trims: Bool) throws(FileEditError) -> String {
        let canTrim = trims && PasswordRule.problem(with: text.trimmed) == nil
        let password = canTrim ? text.trimmed : String(text.unicodeScalars.drop { $0 == "\u{FEFF}" })
        if let problem = PasswordRule.problem(with: password) { throw FileEditError("nothing was changed. \(problem)") }
        return try PasswordEntry(password, for: "dashboard").hash
    }
}
