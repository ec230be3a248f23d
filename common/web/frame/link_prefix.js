import { edge } from "../tier.js";

/**
 * Prefix for links to other views. On an edge, page links open the interface under /act/, which needs no login, so
 * other links must leave that directory.
 */
export const home = edge && location.pathname.endsWith("/act/") ? "../" : "";
