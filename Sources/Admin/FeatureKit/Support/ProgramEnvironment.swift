package import Releases
package import Settings

/// The settings that a program is started with, in the format of systemd's `EnvironmentFile=`.
///
/// Bramble's own variables come first and end with `RELEASE`. `run-apps` runs as root, and parses nothing after that
/// line. The app's `env` follows, so the text is secret.
package struct ProgramEnvironment: Hashable, Sendable {
    private let ownLines: String
    private let appLines: String

    package init(_ app: Configuration.App) {
        // An app that has just got an image still runs its old program.
        ownLines = Self.ownLines(of: app, port: app.container.port ?? app.port)
        appLines = app.environment.sorted { $0.key < $1.key }.map { "\($0)=\(Self.quoted($1))\n" }.joined()
    }

    /// Creates the environment of a container. `settings` is one line of JSON for `containers/run`. It is a comment to
    /// systemd, which reads the file after a return to an older version.
    package init(_ app: Configuration.App, image: ObjectID, settings: String) {
        (ownLines, appLines) = (Self.ownLines(of: app, port: app.port) + "IMAGE=\(image)\n", "#\(settings)\n")
    }

    private static func ownLines(of app: Configuration.App, port: UInt16) -> String {
        "PORT=\(port)\nAPP=\(app.name)\n" + (app.memoryLimit.map { "MEMORY=\($0)\n" } ?? "")
    }

    /// Parses the result of ``fileText(for:)``.
    package init?(fileText text: String) {
        guard let release = text.firstRange(of: "RELEASE="), let end = text[release.upperBound...].firstIndex(of: "\n")
        else { return nil }
        (ownLines, appLines) = (String(text[..<release.lowerBound]), String(text[end...].dropFirst()))
    }

    /// The port that the program listens on.
    package var port: UInt16? { UInt16(ownLines.dropFirst("PORT=".count).prefix { $0 != "\n" }) }

    package func fileText(for release: ReleaseID) -> String { ownLines + "RELEASE=\(release)\n" + appLines }

    /// In double quotes, systemd keeps every character but the quote and the backslash, and expands nothing.
    private static func quoted(_ value: String) -> String {
        var text = "\""
        for scalar in value.unicodeScalars {
            if scalar == "\"" || scalar == "\\" { text += "\\" }
            text.unicodeScalars.append(scalar)
        }
        return text + "\""
    }
}
