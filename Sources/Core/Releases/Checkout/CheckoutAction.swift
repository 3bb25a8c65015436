/// The action that a checkout takes for one file, decided by a three-way comparison.
enum CheckoutAction: Hashable {
    /// Leave the local file as it is.
    case skip
    case write
    case remove
    /// Keep the local file: it was changed both locally and in the release.
    case conflict

    /// `base` is the file's content at the folder's last publish or checkout, `local` its current content, and `new`
    /// its content in the release. Nil means that the file doesn't exist there.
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
