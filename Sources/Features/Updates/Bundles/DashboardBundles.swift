internal import Dashboard

/// Stores the bundles that the dashboard uploads.
struct DashboardBundles {
    let service: BundleService

    /// Stores a bundle, and returns its SHA-256. A refusal is an `APIError`.
    ///
    /// The body is read to its end even after a failure, because a browser doesn't see an earlier response.
    func receive(body readBody: Upload.BodyReader) async throws -> String {
        let limit = Int(BundleFolder.maxSize)
        var (hasStarted, bodyError) = (false, (any Error)?.none)
        do throws(BundleError) {
            return try await service.receive { writer in
                hasStarted = true
                var writeError: (any Error)?
                do {
                    try await readBody(limit) { bytes in
                        guard writeError == nil else { return }
                        do { try writer.append(bytes) } catch { writeError = error }
                    }
                } catch {
                    bodyError = error
                }
                if let error = bodyError ?? writeError { throw error }
            }.digest
        } catch {
            if let bodyError { throw bodyError }
            if !hasStarted { try await readBody(limit) { _ in } }
            let status = error.kind == .noSpace ? 507 : error.kind == .refused ? 422 : 409
            throw APIError(status: status, code: error.kind.rawValue, message: "\(error) Nothing was changed.")
        }
    }
}
