import { useMemo } from "preact/hooks";
import type { Figure } from "../page/api";
import { duration, number, time } from "../page/words";

const spanMs = 3_600_000,
    trendSamples = 15;

const histories = new Map<string, { at: number; lag: number }[]>();

/** Draws the lag that this tab has seen in the last hour. Each new `reading` adds a sample. */
export function LagChart({ group, lag, reading }: { group: string; lag: Figure; reading: object }) {
    const samples = useMemo(() => {
        const at = Date.now(),
            recent = histories.get(group)?.filter((sample) => at - sample.at < spanMs) ?? [];
        if (lag !== null) recent.push({ at, lag });
        histories.set(group, recent);
        return recent;
    }, [reading]);
    if (!samples.length) return null;

    const first = samples[0],
        last = samples.at(-1)!,
        before = samples.at(-trendSamples) ?? first;
    const peak = Math.max(...samples.map((sample) => sample.lag));
    const points = samples.map(({ at, lag }) => `${(100 * (at - first.at)) / (last.at - first.at || 1)},${100 - (100 * lag) / (peak || 1)}`).join(" ");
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
                {last !== first && <polygon points={`0,100 ${points} 100,100`} />}
                <polyline points={points} />
            </svg>
            <div class="row">
                {[first, last].map(({ at }) => (
                    <small>{time(at).slice(11, 19)}</small>
                ))}
            </div>
        </figure>
    );
}
