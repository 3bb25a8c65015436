internal import ControlAPI
internal import Dashboard
internal import Settings
internal import Wire

/// Finds out whether visitors from the Internet reach a site.
struct CheckOutside: ControlOperation {
    typealias Output = OutsideFacts
    static let signature = Signature.flat("check_outside", output: ["outside"])

    /// The site's name; nil for the first in the settings.
    var site: HostName?

    var permissions: [Permission] { [.group] }
}

/// Whether visitors from the Internet reach the site.
enum InternetRoutes {
    struct OutsideCheck: Codable, Sendable {
        /// The site's name; nil for the first public one in the settings.
        var name: String?
    }

    static let all: [Route] = [
        Route(
            .post, "/api/outside-check", scope: .admin,
            summary: "Says step by step whether visitors from the Internet reach a site. It can take two minutes.",
            body: OutsideCheck.self, returns: OutsideReport.self
        ) { call, body in
            let name = body.name.flatMap { HostName(Pasted.host($0)) }
            guard name != nil || body.name == nil else {
                throw APIError.invalid("Write the name of a host, such as example.org, without a path or a port.")
            }
            return OutsideReport(try await call.send(CheckOutside(site: name)))
        }
    ]
}
