import { useMemo } from "preact/hooks";
import type { Figure } from "../page/api";
import { storageKey } from "../page/session";
import { offsetAt, time } from "../page/time";
import { duration, number } from "../page/words";

const spanMs = 3_600_000,
    mostGroups = 20,
    trendSamples = 15;

interface Sample {
    at: number;
    lag: number;
}

/** Adds a reading to the group's last hour, which outlasts a reload of the tab. */
function record(group: string, at: number, lag: Figure) {
    const histories = new Map<string, Sample[]>(JSON.parse(sessionStorage.getItem(storageKey("lag")) ?? "[]"));
    const samples = histories.get(group)?.filter((sample) => sample.at < at && at - sample.at < spanMs) ?? [];
    if (lag !== null) samples.push({ at, lag });
    histories.delete(group);
    sessionStorage.setItem(storageKey("lag"), JSON.stringify([...histories.set(group, samples)].slice(-mostGroups)));
    return samples;
}

/** Draws the lag that this tab has seen. */
export function LagChart({ group, lag, at }: { group: string; lag: Figure; at: number }) {
    const samples = useMemo(() => record(group, at, lag), [at]);
    if (!samples.length) return null;

    const first = samples[0],
        last = samples.at(-1)!,
        before = samples.at(-trendSamples) ?? first;
    const peak = Math.max(...samples.map((sample) => sample.lag));
    const height = (lag: number) => 100 - (100 * lag) / (peak || 1);
    // The line always reaches the right edge, so that a single reading shows too.
    const points = [...samples.map(({ at, lag }) => `${(100 * (at - first.at)) / (last.at - first.at || 1)},${height(lag)}`), `100,${height(last.lag)}`].join(
        " ",
    );
    const growth = last.lag - before.lag;
    const change = growth ? `${growth > 0 ? "Up" : "Down"} ${number(Math.abs(growth))} in ${duration(last.at - before.at)}` : "Steady";
    const trend = lag === null ? "Unknown now" : last === first ? "Measuring…" : change;
    return (
        <figure class="card">
            <figcaption class="row">
                <b>Lag over time</b>
                <span class="muted">
                    {trend} · peak {number(peak)}
                </span>
            </figcaption>
            <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label={`Lag went from ${number(first.lag)} to ${number(last.lag)}`}>
                <polygon points={`0,100 ${points} 100,100`} />
                <polyline points={points} />
            </svg>
            <div class="row">
                {[first, last].map(({ at }) => (
                    <small>
                        {time(at).slice(11, 19)} {offsetAt(at)}
                    </small>
                ))}
            </div>
        </figure>
    );
}
