internal import WebServer

/// What becomes of an upload, by the path that it is sent to.
enum UploadEndpoint: String {
    /// An archive of the site, which is published.
    case site = ""
    /// A list of the site's files: answers with those that the cluster lacks.
    case missing = "/missing"
    /// An archive of files that a list is going to name.
    case files = "/files"
    /// A list of the site's files, which is published.
    case list = "/list"

    init?(path: String) { self.init(rawValue: String(path.dropFirst(UploadRequest.basePath.count))) }

    /// What is said at any other path. curl adds the name of the file to a URL that ends in a slash.
    static let notFoundResponse = UploadResponse(
        .notFound,
        "There is nothing to send a file to at this address. To publish a site, send it to \(UploadRequest.basePath), without a "
            + "slash or a name after it.")
}
