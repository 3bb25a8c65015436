/// What becomes of a file when a folder is brought up to date with a release.
enum CheckoutAction: Hashable {
    /// It stays as it is.
    case skip
    case write
    case remove
    /// It stays, although the release has something else: somebody changed it here and somebody in the release.
    case conflict

    /// `base` is the file as the folder had it when it was last published or checked out, `here` as it is now, and `new` as the release
    /// has it.
    init(base: ObjectID?, local: ObjectID?, new: ObjectID?, isForced: Bool = false) {
        let update: CheckoutAction = new == nil ? .remove : .write
        if local == new {
            self = .skip
        } else if isForced || local == nil || local == base {
            self = update
        } else {
            self = base == new ? .skip : .conflict
        }
    }
}
