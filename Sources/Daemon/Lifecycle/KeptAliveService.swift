internal import ServiceLifecycle

/// Wraps a service that may return early, and returns only when the group shuts this service down.
///
/// `successTerminationBehavior: .ignore` isn't enough. During a graceful shutdown, `ServiceGroup` treats any service
/// that returns out of order as failed and cancels all others, which resets the connections that are being drained.
struct KeptAliveService<Wrapped: Service>: Service {
    private let wrapped: Wrapped

    init(_ wrapped: Wrapped) { self.wrapped = wrapped }

    func run() async throws {
        try await wrapped.run()
        try? await gracefulShutdown()
    }
}
