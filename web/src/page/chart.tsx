import { useMemo } from "preact/hooks";
import type { Figure } from "./api";
import { storageKey } from "./session";
import { offsetAt, time } from "./time";
import { duration } from "./words";

const spanMs = 3_600_000,
    mostSeries = 20;

/** The time axis is the first of these that has room for all readings. */
const axesMs = [300_000, 900_000, spanMs];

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
    /** The right end of the time axis. */
    now: number;
    format: (value: number) => string;
}

export function Chart({ title, quantity, state, samples, now, format }: Props) {
    const first = samples[0],
        last = samples.at(-1);
    const peak = Math.max(0, ...samples.map((sample) => sample.value));
    const height = (value: number) => 100 - (100 * value) / (peak || 1);
    const axisMs = axesMs.find((ms) => !last || now - first.at <= ms) ?? spanMs;
    const across = (at: number) => 100 - (100 * (now - at)) / axisMs;
    const points = samples.map(({ at, value }) => `${across(at)},${height(value)}`).join(" ");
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
                {last && (
                    <>
                        <polygon points={`${across(first.at)},100 ${points} ${across(last.at)},100`} />
                        <polyline points={points} />
                        {/* A dot that the scaling leaves round, so that a single reading shows too. */}
                        <path d={`M${across(last.at)},${height(last.value)}h0`} />
                    </>
                )}
            </svg>
            <div class="row">
                <small>{duration(axisMs)} ago</small>
                <small>
                    {time(now).slice(11, 19)} {offsetAt(now)}
                </small>
            </div>
        </figure>
    );
}
