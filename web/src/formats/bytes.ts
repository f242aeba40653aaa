/** Bytes that were cut short may end within a character. */
export const toTextIn = (encoding: string, bytes: Uint8Array, isCut?: boolean) =>
    new TextDecoder(encoding, { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });

export const fromText = (text: string) => new TextEncoder().encode(text);

export const toBase64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

export function fromBase64(text: string) {
    const binary = atob(text);
    return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

export const toHex = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** ASCII, with a dot for every other byte. */
export const toPrintable = (bytes: Uint8Array) => Array.from(bytes, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : "·")).join("");

/** The length of a schema registry's prefix, if the bytes can have one: a 0 and an id, or a 1 and a GUID. */
export const prefixLength = (bytes: Uint8Array) => [5, 17][bytes[0]] ?? 0;

/** The shortest number that is the same 32-bit float: 19.99 instead of 19.989999771118164. */
export function readFloat(view: DataView) {
    const value = view.getFloat32(0);
    for (let digits = 1; digits < 10; digits++) if (Math.fround(+value.toPrecision(digits)) === value) return +value.toPrecision(digits);
    return value;
}

export function fromHex(text: string) {
    if (!/^(\s*[\da-f]{2})*\s*$/i.test(text)) throw new Error("Write hex as pairs of digits, such as 00 ff 1a.");
    return Uint8Array.from(text.match(/\S\S/g) ?? [], (pair) => parseInt(pair, 16));
}
