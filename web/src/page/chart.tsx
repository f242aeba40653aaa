import { useMemo } from "preact/hooks";
import type { Figure } from "./api";
import { storageKey } from "./session";
import { offsetAt, time } from "./time";
import { duration } from "./words";

const spanMs = 3_600_000,
    mostSeries = 20,
    /** Readings come every few seconds, unless the page is closed or hidden. */
    longestStepMs = 15_000;

/** The time axis is the first of these that has room for all readings. */
const axesMs = [300_000, 900_000, spanMs];

export interface Sample {
    at: number;
    value: number;
    /** The next reading had no value. */
    isBeforeGap?: boolean;
}

function record(series: string, at: number, value: Figure) {
    const histories = new Map<string, Sample[]>(JSON.parse(sessionStorage.getItem(storageKey("charts")) ?? "[]"));
    const samples = histories.get(series)?.filter((sample) => sample.at < at && at - sample.at < spanMs) ?? [];
    if (value !== null) samples.push({ at, value });
    else if (samples.length) samples.at(-1)!.isBeforeGap = true;
    histories.delete(series);
    sessionStorage.setItem(storageKey("charts"), JSON.stringify([...histories.set(series, samples)].slice(-mostSeries)));
    return samples;
}

/** Adds a reading to the last hour of a series, which outlasts a reload of the tab. */
export const useSamples = (series: string, at: number, value: Figure) => useMemo(() => record(series, at, value), [at]);

/** Splits the samples wherever nothing was measured. */
function runsOf(samples: Sample[]) {
    const runs: Sample[][] = [];
    samples.forEach((sample, index) => {
        const before = samples[index - 1];
        if (!before || before.isBeforeGap || sample.at - before.at > longestStepMs) runs.push([]);
        runs.at(-1)!.push(sample);
    });
    return runs;
}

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
    const pointsOf = (run: Sample[]) => run.map(({ at, value }) => `${across(at)},${height(value)}`).join(" ");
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
                {runsOf(samples).map((run) => (
                    <>
                        <polygon points={`${across(run[0].at)},100 ${pointsOf(run)} ${across(run.at(-1)!.at)},100`} />
                        <polyline points={pointsOf(run)} />
                        {/* A dot that the scaling leaves round, so that a single reading shows too. */}
                        <path d={`M${pointsOf(run.slice(-1))}h0`} />
                    </>
                ))}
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
