// The records of __consumer_offsets. Commits are decoded whole, and other records show their group.
import { fromBase64, toTextIn } from "./bytes";

export const offsetsTopic = "__consumer_offsets";

const isCommit = (type: number) => type <= 1;

/** Reads Kafka's big-endian fields, and throws a RangeError at the end of the bytes. */
function readerOf(base64: string) {
    const bytes = fromBase64(base64),
        view = new DataView(bytes.buffer);
    let end = 0;
    const advance = (size: number) => (end += size) - size;
    const int16 = () => view.getInt16(advance(2));

    function varint() {
        let value = 0;
        for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) value += ((byte = view.getUint8(advance(1))) & 0x7f) * 2 ** shift;
        return value;
    }

    function string(isCompact = false) {
        const length = isCompact ? varint() - 1 : int16();
        return toTextIn("utf-8", new Uint8Array(bytes.buffer, advance(length), length));
    }

    return { int16, int32: () => view.getInt32(advance(4)), int64: () => view.getBigInt64(advance(8)), string };
}

function keyOf(key: string) {
    const { int16, int32, string } = readerOf(key);
    const type = int16(),
        group = string();
    return JSON.stringify(isCommit(type) ? { group, topic: string(), partition: int32() } : { group, recordType: type });
}

function commitOf(value: string) {
    const { int16, int32, int64, string } = readerOf(value);
    const version = int16(),
        offset = int64();
    const rest = { leaderEpoch: version >= 3 ? int32() : undefined, metadata: string(version >= 4), committed: new Date(Number(int64())).toISOString() };
    // JSON.stringify refuses a 64-bit number.
    return `{"offset":${offset},${JSON.stringify(rest).slice(1)}`;
}

/** JSON, or undefined for bytes that stay hex. */
export function offsetsText({ key, value }: Record<"key" | "value", string | null>, part: "key" | "value") {
    try {
        if (key && part === "key") return keyOf(key);
        return key && value && isCommit(readerOf(key).int16()) ? commitOf(value) : undefined;
    } catch (failure) {
        if (failure instanceof RangeError || failure instanceof TypeError) return undefined;
        throw failure;
    }
}
