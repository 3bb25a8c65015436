internal import ControlAPI
internal import Settings

/// The webhooks of sources. Their replies contain the secret.
enum WebhookRoutes {
    private static let path = "/api/sources/{name}/webhook"

    static let all: [Route] = [
        Route(
            .get, path, scope: .admin,
            summary: "Returns the address of a source's webhook, and its secret if it has one.",
            returns: WebhookReport.self
        ) { call in try await report(call) },
        Route(
            .post, path, scope: .admin, summary: "Gives a source's webhook a new secret. An earlier one stops working.",
            returns: WebhookReport.self
        ) { call in
            try await call.send(report(call).renewal)
            return try await report(call)
        },
        Route(
            .delete, path, scope: .admin, summary: "Removes a source's webhook. The source is still polled.",
            returns: WebhookReport.self
        ) { call in
            try await call.send(report(call).removal)
            return try await report(call)
        },
    ]

    private static func report(_ call: Call) async throws(APIError) -> WebhookReport {
        try await call.send(GetWebhook(name: Pasted.name(call.required("name"))))
    }
}
