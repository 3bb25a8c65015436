/// What becomes of a file when a folder is brought up to date with a release.
enum CheckoutStep: Hashable {
    /// It stays as it is.
    case leave
    case write
    case remove
    /// It stays, although the release has something else: somebody changed it here and somebody in the release.
    case keepOwn

    /// `base` is the file as the folder had it when it was last published or checked out, `here` as it is now, and `new` as the release
    /// has it.
    init(base: ObjectID?, here: ObjectID?, new: ObjectID?, isForced: Bool = false) {
        let update: CheckoutStep = new == nil ? .remove : .write
        if here == new {
            self = .leave
        } else if isForced || here == nil || here == base {
            self = update
        } else {
            self = base == new ? .leave : .keepOwn
        }
    }
}
