import { useMemo } from "preact/hooks";
import type { Figure } from "./api";
import { storageKey } from "./session";
import { offsetAt, time } from "./time";

const spanMs = 3_600_000,
    mostSeries = 20;

export interface Sample {
    at: number;
    value: number;
}

function record(series: string, at: number, value: Figure) {
    const histories = new Map<string, Sample[]>(JSON.parse(sessionStorage.getItem(storageKey("charts")) ?? "[]"));
    const samples = histories.get(series)?.filter((sample) => sample.at < at && at - sample.at < spanMs) ?? [];
    if (value !== null) samples.push({ at, value });
    histories.delete(series);
    sessionStorage.setItem(storageKey("charts"), JSON.stringify([...histories.set(series, samples)].slice(-mostSeries)));
    return samples;
}

/** Adds a reading to the last hour of a series, which outlasts a reload of the tab. */
export const useSamples = (series: string, at: number, value: Figure) => useMemo(() => record(series, at, value), [at]);

interface Props {
    title: string;
    /** What is measured, for screen readers. */
    quantity: string;
    state: string;
    samples: Sample[];
    format: (value: number) => string;
}

export function Chart({ title, quantity, state, samples, format }: Props) {
    const first = samples[0],
        last = samples.at(-1);
    const peak = Math.max(0, ...samples.map((sample) => sample.value));
    const height = (value: number) => 100 - (100 * value) / (peak || 1);
    // The line always reaches the right edge, so that a single reading shows too.
    const points =
        last &&
        [...samples.map(({ at, value }) => `${(100 * (at - first.at)) / (last.at - first.at || 1)},${height(value)}`), `100,${height(last.value)}`].join(" ");
    return (
        <figure class="card">
            <figcaption class="row">
                <b>{title}</b>
                <span class="muted">
                    {state}
                    {last && ` · peak ${format(peak)}`}
                </span>
            </figcaption>
            <svg
                viewBox="0 0 100 100"
                preserveAspectRatio="none"
                role="img"
                aria-label={last ? `${quantity} went from ${format(first.value)} to ${format(last.value)}` : state}
            >
                {points && <polygon points={`0,100 ${points} 100,100`} />}
                {points && <polyline points={points} />}
            </svg>
            <div class="row">
                {[first, last].map((sample) => (
                    <small>{sample ? `${time(sample.at).slice(11, 19)} ${offsetAt(sample.at)}` : "–"}</small>
                ))}
            </div>
        </figure>
    );
}
