import { visible } from "../page/words";

/** Where a spreadsheet may begin a cell with a formula. One that splits at semicolons or tabs ignores our quotes, so it also splits at line breaks. */
const formulaStart = /(?<=^|[;\t\n])(?=(?:[^\S\t\n]|")*[=+\-@])/g;

const plainNumber = /^-\d+([.,]\d+)?(e[+-]?\d+)?$/i;

function isStructure(text: string) {
    try {
        return /^\s*[[{]/.test(text) && !!JSON.parse(text);
    } catch {
        return false;
    }
}

/** The same JSON without a place at which a spreadsheet may split it. */
const inOnePiece = (json: string) => json.replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g, "$1").replaceAll(";", "\\u003b");

/** An apostrophe keeps a spreadsheet from running text as a formula. Numbers and JSON keep their values. */
function harmless(text: string) {
    if (plainNumber.test(text) || text.search(formulaStart) < 0) return text;
    return isStructure(text) ? inOnePiece(text) : text.replace(formulaStart, "'");
}

export const csvCell = (text: string | null) => (text === null ? "" : `"${harmless(visible(text)).replaceAll('"', '""')}"`);
