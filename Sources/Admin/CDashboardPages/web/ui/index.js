// The design system. Pages import it from here.
export { button, copyable, whileBusy } from "./button.js";
export { confirmDialog, dialog, formDialog } from "./dialog.js";
export { h, keep, svg, uniqueID, update } from "./dom.js";
export { field, form, unfold, valuesOf } from "./form.js";
export * as format from "./format.js";
export { icon } from "./icons.js";
export * from "./layout.js";
export { emptyState, errorState, load, loadingState } from "./states.js";
export { announce, errorMessage, isAbort, toast, toastError } from "./toast.js";
