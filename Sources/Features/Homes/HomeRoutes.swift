internal import ControlAPI
internal import Dashboard

/// Linked homes. An address is a name or an IP address, with `:PORT` unless that is 443.
enum HomeRoutes {
    struct NewInvitation: Codable, Sendable {
        var name: String
        var addresses: [String]?
        var theirAddresses: [String]?
        var followsOnly: Bool?
        var sharesCredentials: Bool?
        /// How long the code works.
        var seconds: UInt32?

        enum CodingKeys: String, CodingKey {
            case name, addresses, seconds
            case theirAddresses = "their_addresses"
            case followsOnly = "follow_only"
            case sharesCredentials = "share_credentials"
        }
    }

    struct InvitationGrant: Codable, Sendable {
        var code: String
        var message: String?
    }

    struct Join: Codable, Sendable {
        var code: String
        var addresses: [String]?
        /// Only returns what joining would do.
        var dryRun: Bool?

        enum CodingKeys: String, CodingKey {
            case code, addresses
            case dryRun = "dry_run"
        }
    }

    struct HomeEdit: Codable, Sendable {
        var name: String?
        var addresses: [String]?
    }

    static let all: [Route] = [
        Route(
            .get, "/api/homes", scope: .admin, summary: "Returns the linked homes and the open invitations.",
            returns: HomesReport.self
        ) { call in
            try await call.send(HomeRequest(.list)).homes
        },
        Route(
            .post, "/api/homes/invitations", scope: .admin,
            summary: "Returns a secret code with which another home joins this one.", body: NewInvitation.self,
            returns: InvitationGrant.self, handler: invite),
        Route(
            .post, "/api/homes/join", scope: .admin,
            summary: "Joins another home, whose sites, apps and site settings replace those of this one.",
            body: Join.self, returns: ActionResult.self, handler: join),
        Route(
            .patch, "/api/homes/{name}", scope: .admin, summary: "Changes a home's addresses, its name, or both.",
            body: HomeEdit.self, returns: ActionResult.self, handler: edit),
        Route(
            .delete, "/api/homes/{name}", scope: .admin,
            summary: "Removes a home, or withdraws its invitation. With its own name, this home leaves.",
            returns: ActionResult.self
        ) { call in
            ActionResult(message: try await call.send(HomeRequest(.remove, name: call.required("name"))).message)
        },
    ]

    private static func invite(_ call: Call, _ body: NewInvitation) async throws -> InvitationGrant {
        var request = HomeRequest(.invite, name: body.name, addresses: body.addresses ?? [])
        (request.theirAddresses, request.seconds) = (body.theirAddresses, body.seconds)
        (request.followsOnly, request.sharesCredentials) = (body.followsOnly, body.sharesCredentials)
        let reply = try await call.send(request)
        return InvitationGrant(code: reply.invitationCode ?? "", message: reply.message)
    }

    private static func join(_ call: Call, _ body: Join) async throws -> ActionResult {
        let join: JoinRequest
        do { join = try JoinRequest(body.code) } catch { throw APIError.invalid("\(error)") }
        if body.dryRun == true { return ActionResult(message: join.consequences) }
        return ActionResult(message: try await call.send(join.request(addresses: body.addresses ?? [])).message)
    }

    private static func edit(_ call: Call, _ body: HomeEdit) async throws -> ActionResult {
        let name = try call.required("name")
        var messages: [String?] = []
        if let addresses = body.addresses {
            messages.append(
                try await call.send(HomeRequest(.setAddresses, name: name, addresses: addresses)).message)
        }
        if let newName = body.name {
            var request = HomeRequest(.rename, name: name)
            request.newName = newName
            messages.append(try await call.send(request).message)
        }
        let text = messages.compactMap { $0 }.joined(separator: " ")
        return ActionResult(message: messages.isEmpty ? "Nothing was changed." : text)
    }
}
