package import ControlAPI

/// Executes the requests of one operation. The caller's permission has been checked, and the input is valid.
package struct OperationHandler: Sendable {
    /// The operation.
    package let type: any ControlOperation.Type
    /// Returns why a request of that type is refused before it is passed to another node; nil if it isn't.
    package let refusal: @Sendable (any ControlOperation) -> String?
    /// Returns the reply to a request of that type.
    package let execute: @Sendable (any ControlOperation) async -> ControlReply

    /// Creates a handler. The caller gets the description of an error, so throw a `Refusal`.
    /// - Parameter check: For an operation on the worker: refuses what any node can tell is wrong, such as a name.
    package init<Request: ControlOperation>(
        _ type: Request.Type, check: @escaping @Sendable (Request) throws -> Void = { _ in },
        _ body: @escaping @Sendable (Request) async throws -> Request.Output
    ) {
        self.type = type
        refusal = { request in
            do { try (request as? Request).map(check) } catch { return "\(error)" }
            return nil
        }
        execute = { request in
            guard let request = request as? Request else { return .failure("this request has another handler") }
            do { return Request.reply(try await body(request)) } catch { return .failure("\(error)") }
        }
    }
}
