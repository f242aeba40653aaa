/** As 1,234.5. Intl.NumberFormat would hold the first page up for 50 ms, while the browser loads its tables. */
export const number = (value: number) => value.toFixed(1).replace(/\B(?=(\d{3})+\.)|\.0$/g, (match) => (match ? "" : ","));

export const count = (value: number, noun: string) => `${number(value)} ${noun}${number(value) === "1" ? "" : "s"}`;

export function bytes(value: number) {
    const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), 4);
    return `${number(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

const timeUnits = Object.entries({ day: 86_400_000, hour: 3_600_000, minute: 60_000, second: 1000 });

function inLargestUnit(ms: number, fits: (size: number) => boolean) {
    const [unit, size] = timeUnits.find(([, size]) => ms >= size && fits(size)) ?? ["millisecond", 1];
    return count(ms / size, unit);
}

export const duration = (ms: number) => inLargestUnit(ms, () => true);

/** For a setting, which must not be rounded: 25 hours are not 1 day. */
export const exactDuration = (ms: number) => inLargestUnit(ms, (size) => (ms * 10) % size === 0);

/** Turns PreparingRebalance into "Preparing rebalance". */
export const spaced = (name: string) => name.replace(/\B[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Spells out characters that would steer a terminal or reverse the text around them. Valid JSON stays valid. */
export const visible = (text: string) =>
    text.replace(/(?![\t\n]|\r\n)[\p{Cc}\p{Bidi_Control}]/gu, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

/** Also shows the spaces at the ends of a name, which would make it look like another. */
export const visibleName = (name: string) => visible(name).replace(/^\s+|\s+$/g, (spaces) => "␣".repeat(spaces.length));

/** Sums figures; unknown if any of them is. */
export const total = (figures: (number | null)[]) => figures.reduce((sum, figure) => (sum === null || figure === null ? null : sum + figure), 0);

/** Reads lines of name=value. A value keeps its spaces. */
export const pairs = (text: string) =>
    text
        .split("\n")
        .filter((line) => line.trim())
        .map((line) => {
            const at = line.indexOf("=");
            if (at < 1) throw new Error(`Write "${line}" as name=value.`);
            return [line.slice(0, at).trim(), line.slice(at + 1)];
        });
