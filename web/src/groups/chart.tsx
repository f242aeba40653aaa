import type { Figure } from "../page/api";
import { Chart, useSamples } from "../page/chart";
import { duration, number } from "../page/words";

const trendSamples = 15,
    /** Consumers commit every five seconds by default, so a shorter time shows no trend. */
    steadyAfterMs = 15_000;

/** Draws the lag that this tab has seen. */
export function LagChart({ group, lag, at }: { group: string; lag: Figure; at: number }) {
    const samples = useSamples(`lag ${group}`, at, lag);
    if (!samples.length) return null;

    const last = samples.at(-1)!,
        before = samples.at(-trendSamples) ?? samples[0];
    const growth = last.value - before.value;
    const unchanged = last.at - samples[0].at < steadyAfterMs ? "Measuring…" : "Steady";
    const trend = growth ? `${growth > 0 ? "Up" : "Down"} ${number(Math.abs(growth))} in ${duration(last.at - before.at)}` : unchanged;
    return <Chart title="Lag over time" quantity="Lag" state={lag === null ? "Unknown now" : trend} samples={samples} now={at} format={number} />;
}
