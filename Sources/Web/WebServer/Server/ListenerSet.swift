internal import Synchronization
internal import Wire

/// The server's HTTP and HTTPS listeners. Only one task at a time may change them.
final class ListenerSet: Sendable {
    private struct State {
        var http: Listener?
        var https: Listener?
        var status = ListenerStatus()
    }

    private let context: Listener.Context
    private let redirector: HTTPSRedirector
    private let state = Mutex(State())

    init(_ context: Listener.Context, redirector: HTTPSRedirector) {
        (self.context, self.redirector) = (context, redirector)
    }

    /// The result of the last ``bind(_:report:)``.
    var status: ListenerStatus { state.withLock { $0.status } }

    /// Moves the listeners to the configured ports, and passes the result to `report`.
    ///
    /// A protocol whose new port can't be bound keeps its listener. A port that the other protocol gives up is taken
    /// over with its sockets. Listeners that are no longer needed close last.
    func bind(_ configuration: HTTPServer.Configuration, report: (ListenerStatus) -> Void) async {
        let old = state.withLock { $0 }
        var http = await listener(on: configuration.port, usesTLS: false, own: old.http, other: old.https)
        var https: Result<Listener, BindError>?
        if let port = configuration.https?.port {
            https =
                port != 0 && port == configuration.port
                ? .failure(.portInUse(address(port)))
                : await listener(on: port, usesTLS: true, own: old.https, other: old.http)
            // A protocol that can't move doesn't give up its port, unless both are configured for that port.
            if let kept = old.https, https?.error != nil, http.listener === kept, port != configuration.port {
                http = .failure(.portInUse(address(kept.port)))
            } else if let kept = old.http, http.error != nil, https?.listener === kept {
                https = .failure(.portInUse(address(kept.port)))
            }
        }
        var new = State(http: http.listener ?? old.http, https: https.flatMap { $0.listener ?? old.https })
        if new.https === new.http { new.https = nil }
        new.status.http = .init(addresses: new.http?.addresses ?? [], error: http.error)
        new.status.https = .init(addresses: new.https?.addresses ?? [], error: https?.error)

        if old.http != nil, new.http !== old.http {
            var changing = old.status
            changing.isChangingHTTPPort = true
            report(changing)
        }
        new.http?.usesTLS = false
        new.https?.usesTLS = true
        redirector.setPort(to: configuration.https?.redirectsHTTP == true ? new.https?.port : nil)
        state.withLock { [new] in $0 = new }
        report(new.status)
        for case let listener? in [old.http, old.https] where listener !== new.http && listener !== new.https {
            await listener.close()
        }
    }

    /// Closes all listeners. Their connections stay open.
    func close() async {
        redirector.setPort(to: nil)
        let listeners = state.withLock { state in
            defer { (state.http, state.https) = (nil, nil) }
            return [state.http, state.https]
        }
        for listener in listeners { await listener?.close() }
    }

    /// The listener that already has `port`, or else a new one.
    private func listener(
        on port: UInt16, usesTLS: Bool, own: Listener?, other: Listener?
    ) async -> Result<Listener, BindError> {
        if let own, port == 0 || own.port == port { return .success(own) }
        if let other, other.port == port { return .success(other) }
        do throws(BindError) {
            return .success(try await Listener.open(port: port, usesTLS: usesTLS, context))
        } catch {
            return .failure(error)
        }
    }

    private func address(_ port: UInt16) -> SocketAddress {
        SocketAddress(ip: context.addresses.first ?? .v6(0, 0), port: port)
    }
}

extension Result<Listener, BindError> {
    fileprivate var listener: Listener? { try? get() }
    fileprivate var error: BindError? { if case .failure(let error) = self { error } else { nil } }
}
