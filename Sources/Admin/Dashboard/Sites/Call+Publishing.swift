package import ControlAPI
internal import Publishing
package import Wire

extension Call {
    /// The host of the parameter `site`; nil for the main site. It is never the pseudo host of a program.
    package var site: HostName? {
        get throws(APIError) {
            guard case .site(let host) = try publishTarget, host.flatMap(AppSite.app) == nil else {
                throw .invalid("\"site\" must be the name of a host, such as blog.example.org.")
            }
            return host
        }
    }

    /// The mode for the parameters `ask` and `name`. The question names live files, which may be private.
    var replacingMode: Upload.Mode {
        get throws(APIError) {
            guard flag("ask") else { return .replace }
            guard try isAllowed(.admin) else { throw .forbidden("\"ask\" needs the scope \"admin\".") }
            return .ask(name: string("name"))
        }
    }

    /// The mode for the parameter `folder`.
    var addingMode: Upload.Mode {
        get throws(APIError) {
            let names = (string("folder") ?? "").split(separator: "/")
            guard names.allSatisfy({ $0.utf8.first != UInt8(ascii: ".") || $0 == ".well-known" }) else {
                throw .invalid("The name of a folder can't start with a dot. Nothing was published.")
            }
            return .add(folder: names.joined(separator: "/"))
        }
    }

    var releaseStore: any ReleaseStore {
        get throws(APIError) {
            guard let store = backend.releases else { throw .unavailable("This node has no releases.") }
            return store
        }
    }

    /// Passes the request's body to the daemon. A program has no index page, so it skips the checks for sites.
    func upload(_ kind: Upload.Kind, to host: HostName?, mode: Upload.Mode = .replace) async throws -> Upload.Result {
        guard let principal else { throw APIError.unauthorized() }
        // A preview opens at any host, so a draft's scripts could act in the origins of the other sites.
        if flag("draft"), !principal.isAdmin {
            throw APIError.forbidden("This token can publish, but it can't upload a draft. Nothing was changed.")
        }
        var options = PublishOptions(
            isForced: kind == .program || kind == .netlifyRules || flag("force"), isDraft: flag("draft"),
            origin: principal.tokenName.map { "upload with the token \($0)" } ?? "upload in the dashboard", site: host)
        if kind == .archive || kind == .list { options.startPage = string("start_page") }
        guard let serverCode = Upload.ServerCode(rawValue: string("server_code") ?? "publish") else {
            throw APIError.invalid("\"server_code\" must be publish, ask or omit.")
        }
        let upload = Upload(
            kind: kind, mode: mode, options: options, principal: principal, authenticator: backend.authenticator,
            serverCode: serverCode, checksPasswords: flag("check_passwords"))
        return try await releaseStore.receive(upload) { limit, consume in try await readBody(limit: limit, consume) }
    }

    /// Uploads a body of a kind that publishes.
    package func publish(_ kind: Upload.Kind, to host: HostName?, mode: Upload.Mode = .replace) async throws
        -> PublishReport
    {
        guard case .published(let report) = try await upload(kind, to: host, mode: mode) else {
            throw Upload.unexpectedResult
        }
        return report
    }
}

extension Upload {
    /// The error for a result that doesn't belong to the upload's kind.
    static let unexpectedResult = APIError(status: 500, code: "internal_error", message: "The upload has failed.")
}
