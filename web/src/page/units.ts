// Durations and sizes, which the user types with a unit and Kafka takes as plain numbers.
import { bytes, count, exactDuration } from "./words";

interface Scale {
    /** Each unit's spellings in small letters, as a pattern, with its size. */
    units: Record<string, number>;
    words: (amount: number) => string;
    examples: string;
}

const durations: Scale = {
    units: { "ms|milliseconds?": 1, "s|secs?|seconds?": 1000, "mins?|minutes?": 60_000, "h|hours?": 3_600_000, "d|days?": 86_400_000, "w|weeks?": 604_800_000 },
    words: exactDuration,
    examples: "45s, 10min, 12h or 30d",
};

const sizes: Scale = {
    units: { "b|bytes?": 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12, "k|kib": 2 ** 10, "m|mib": 2 ** 20, "g|gib": 2 ** 30, "t|tib": 2 ** 40 },
    words: (amount) => (amount < 1024 ? count(amount, "byte") : bytes(amount)),
    examples: "512 KiB, 100 MB or 2 GiB",
};

/** A setting's name tells what its number counts. */
const measures = [
    { names: /\.ms$/, scale: durations, base: 1 },
    { names: /\.(seconds|secs)$/, scale: durations, base: 1000 },
    { names: /\.minutes$/, scale: durations, base: 60_000 },
    { names: /\.hours$/, scale: durations, base: 3_600_000 },
    { names: /\.bytes(\.|$)|\.buffer\.size$|\.throttled\.rate$|\.balancer\.throttle$|_byte_rate$/, scale: sizes, base: 1 },
];

const measureOf = (name: string) => measures.find(({ names }) => names.test(name));

/** Turns 30d into 2592000000. A plain number stays text, because it may have 64 bits. Throws if the unit is unknown. */
export function withoutUnit(name: string, typed: string) {
    const measure = measureOf(name);
    if (!measure) return typed;
    const text = typed.trim();
    if (/^-?\d+(\.\d+)?(e\d+)?$/i.test(text)) return text;
    const [, amount, unit = ""] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(text.toLowerCase()) ?? [];
    const size = Object.entries(measure.scale.units).find(([spellings]) => new RegExp(`^(${spellings})$`).test(unit))?.[1];
    if (!size) throw new Error(`Write ${name} as a number with a unit, such as ${measure.scale.examples}.`);
    const value = Math.round(Number(amount) * size) / measure.base;
    if (value > Number.MAX_SAFE_INTEGER) throw new Error(`${text} is too large for ${name}.`);
    if (!Number.isInteger(value)) throw new Error(`${name} counts in steps of ${measure.scale.words(measure.base)}.`);
    return String(value);
}

/** Says that 604800000 is 7 days. Empty for other settings than durations and sizes. */
export function inWords(name: string, text: string | null) {
    const measure = measureOf(name),
        value = Number(text || NaN);
    if (!measure) return "";
    if (value >= 2 ** 63 || (value === -1 && name.includes("retention."))) return "no limit";
    return value >= 0 ? measure.scale.words(value * measure.base) : "";
}

/** Spells out the numbers of a rule's "retention.ms must be at most 604800000". One that its words would round stays beside them. */
export const withUnits = (text: string) =>
    text.replace(/([\w.]+) must be .*/, (demand, key: string) =>
        demand.replace(/(?<= )\d+\b/g, (digits) => {
            const words = inWords(key, digits);
            if (!words) return digits;
            return /^[\d,]+ /.test(words) && withoutUnit(key, words.replaceAll(",", "")) === digits ? words : `${words} (${digits})`;
        }),
    );

/** A message of the node, in which a rule's refusal has units. */
export const readable = (message: string) => (/^The rule '/.test(message) ? withUnits(message) : message);

/** What a field says about the text in it. */
export function hintOf(name: string, typed = "") {
    const measure = measureOf(name);
    if (!measure) return "";
    try {
        const words = inWords(name, withoutUnit(name, typed));
        return `${words && `That is ${words}. `}Units work too: ${measure.scale.examples}.`;
    } catch (failure) {
        return (failure as Error).message;
    }
}
