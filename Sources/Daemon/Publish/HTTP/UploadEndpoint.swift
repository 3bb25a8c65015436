internal import WebServer

/// The endpoints of the upload API. The raw value is the path below the API's prefix.
enum UploadEndpoint: String {
    /// Publishes an archive of the whole site.
    case site = ""
    /// Takes a file list, and responds with the files that the store lacks.
    case missing = "/missing"
    /// Stores an archive of files for a file list that follows.
    case files = "/files"
    /// Publishes the site that a file list describes.
    case list = "/list"

    init?(path: String) { self.init(rawValue: String(path.dropFirst(UploadRequest.basePath.count))) }

    /// The response for any other path. curl appends the file name to a URL that ends in a slash.
    static let notFoundResponse = UploadResponse(
        .notFound,
        "There is nothing to send a file to at this address. To publish a site, send it to \(UploadRequest.basePath), without a "
            + "slash or a name after it. A part of an upload goes to …/parts/SHA256/NUMBER/COUNT, with numbers from 1 to "
            + "\(UploadPart.maxCount).")
}
