internal import ControlAPI
internal import Glibc
internal import Outside
package import Settings

/// Downloads a program from a release at GitHub, or from a mirror with the same file names.
public struct ProgramDownload {
    private let folder: String
    private let client = OutsideHTTPClient(userAgent: "bramble/\(Version.current)")

    private static let maxRedirects = 5
    private static let timeout = Duration.seconds(900)

    /// Creates a download from the folder at this `http` or `https` URL.
    public init(from folder: String) { self.folder = folder.hasSuffix("/") ? String(folder.dropLast()) : folder }

    /// Returns a file of the release. `problem` says what is wrong with its content, if anything is.
    package func file(_ name: String, limit: Int, problem: ([UInt8]) -> String? = { _ in nil })
        async throws(FileEditError) -> [UInt8]
    {
        let source = "\(folder)/\(name)"
        func failure(_ reason: String) -> FileEditError {
            FileEditError("\(TerminalText.escape(source)) can't be downloaded: \(reason).")
        }
        var url = source
        for _ in 0...Self.maxRedirects {
            let response: OutsideHTTPResponse
            do throws(OutsideHTTPError) {
                response = try await client.send(
                    OutsideHTTPRequest(url: url, timeout: Self.timeout, maxResponseSize: limit))
            } catch {
                throw failure("\(error)")
            }
            if response.status == 200 {
                if let reason = problem(response.body) { throw failure(reason) }
                return response.body
            }
            guard [301, 302, 303, 307, 308].contains(response.status), let location = response.headers["location"]
            else {
                throw failure("the server answered with status \(response.status)")
            }
            guard let next = Self.resolve(location, against: url) else {
                throw failure("it redirects to an unsafe place")
            }
            url = next
        }
        throw failure("it redirects more than \(Self.maxRedirects) times")
    }

    /// Returns the target of a redirect; nil if it is malformed, or leads from HTTPS to plain HTTP.
    static func resolve(_ location: String, against url: String) -> String? {
        if location.hasPrefix("https://") || location.hasPrefix("http://") && url.hasPrefix("http://") {
            return location
        }
        guard location.hasPrefix("/"), !location.hasPrefix("//") else { return nil }
        return url.split(separator: "/", omittingEmptySubsequences: false).prefix(3).joined(separator: "/") + location
    }
}
