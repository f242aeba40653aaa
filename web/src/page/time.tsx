let isUtc = localStorage.getItem("zone") === "UTC";

/** The zone in which times are shown and typed. */
export const zone = () => (isUtc ? "UTC" : "Local time");

export function chooseZone(name: string) {
    isUtc = name === "UTC";
    localStorage.setItem("zone", name);
}

const offsetMsAt = (ms: number) => (isUtc ? 0 : -new Date(ms).getTimezoneOffset() * 60_000);

/** A producer may send any number as a timestamp. */
const isTime = (ms: number) => ms >= 0 && !isNaN(+new Date(ms + offsetMsAt(ms)));

/** As 2026-01-31 14:05:09.123. */
export const time = (ms: number) => (isTime(ms) ? new Date(ms + offsetMsAt(ms)).toISOString().replace("T", " ").slice(0, -1) : String(ms));

/** UTC, or an offset such as +01:00. It belongs to each time, because it changes with the season. */
export function offsetAt(ms: number) {
    if (!isTime(ms)) return "";
    const offset = offsetMsAt(ms);
    return offset ? (offset < 0 ? "-" : "+") + new Date(Math.abs(offset)).toISOString().slice(11, 16) : "UTC";
}

export const Offset = ({ at }: { at: number }) => <span class="muted"> {offsetAt(at)}</span>;

/** A time as a datetime-local field shows it. */
export const fieldText = (ms: number) => time(ms).slice(0, -4);

/** Reads the value of a datetime-local field. If that still shows `before`, it means `before`: the repeated hour of autumn has each text twice. */
export function timeIn(text: string, before?: number) {
    const parse = (text: string) => +new Date(text.replace(" ", "T") + (isUtc ? "Z" : ""));
    return before !== undefined && parse(fieldText(before)) === parse(text) ? before : parse(text);
}
