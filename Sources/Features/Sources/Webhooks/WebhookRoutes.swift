internal import ControlAPI
internal import Dashboard

/// The routes that change a source's webhook. Their replies contain the secret.
enum WebhookRoutes {
    static let path = "/api/sources/{name}/webhook"

    static let all: [Route] = [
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
        try await call.send(GetWebhook(name: call.required("name")))
    }
}
