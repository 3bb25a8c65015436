/// Finds the files that a site has compressed itself, such as `app.js.br` next to `app.js`.
struct SidecarIndex {
    let manifest: Manifest
    /// Most sites have none, which saves three searches per file.
    private let hasSidecars: Bool

    init(_ manifest: Manifest) {
        let extensions = CompressedVariants.Coding.allCases.map { ArraySlice($0.sidecarExtension.utf8) }
        self.manifest = manifest
        hasSidecars = manifest.files.indices.contains { position in
            let path = manifest.files.line(at: position).path
            return extensions.contains { path.suffix($0.count) == $0 }
        }
    }

    subscript(path: String) -> [CompressedVariants.Coding: StoredFile] {
        guard hasSidecars else { return [:] }
        return CompressedVariants.Coding.allCases.reduce(into: [:]) { sidecars, coding in
            sidecars[coding] = manifest.files[path + coding.sidecarExtension].map {
                StoredFile(object: $0.object, size: $0.size)
            }
        }
    }
}
