import type { ComponentChildren } from "preact";
import { useMemo, useRef } from "preact/hooks";
import { ageOf, hasStopped, Standstill, type GroupSummary } from "../groups/groups";
import type { Figure } from "../page/api";
import { Chart, useSamples } from "../page/chart";
import { link } from "../page/layout";
import { bytes, number, total } from "../page/words";

export interface Counters {
    node: number;
    bytesIn: number;
    bytesOut: number;
}

interface Reading {
    time: number;
    traffic: Counters[] | null;
}

type Direction = "bytesIn" | "bytesOut";

/** Unknown if a counter has fallen, as after a restart or the deletion of a topic. */
function rateOf(before: Reading, now: Reading, direction: Direction) {
    const added = now.traffic?.map((counters) => {
        const old = before.traffic?.find(({ node }) => node === counters.node);
        return old && counters[direction] >= old[direction] ? counters[direction] - old[direction] : null;
    });
    const sum = added ? total(added) : null;
    return sum === null || now.time <= before.time ? null : Math.round((1000 * sum) / (now.time - before.time));
}

const perSecond = (rate: number) => `${bytes(rate)}/s`;

export function Traffic({ title, direction, isPermitted, ...reading }: Reading & { title: string; direction: Direction; isPermitted: boolean }) {
    const previous = useRef(reading);
    const rate = useMemo(() => rateOf(previous.current, reading, direction), [reading.time]);
    previous.current = reading;
    const samples = useSamples(direction, reading.time, rate);
    const missing = isPermitted ? "Not every broker reports it" : "You lack the Describe permission on the cluster";
    const pending = reading.traffic ? "Measuring…" : missing;
    return <Chart title={title} quantity={title} state={rate === null ? pending : perSecond(rate)} samples={samples} now={reading.time} format={perSecond} />;
}

interface Bar {
    name: ComponentChildren;
    share: number;
    text: ComponentChildren;
    tone?: "neutral" | "warn";
}

const Bars = ({ title, bars, empty }: { title: string; bars: Bar[]; empty: string }) => (
    <figure class="card">
        <figcaption>
            <b>{title}</b>
        </figcaption>
        {bars.map(({ name, share, text, tone }) => (
            <div class={`row gauge ${tone ?? ""}`} style={{ "--share": `${100 * share}%` }}>
                <span>{name}</span> <span class="muted">{text}</span>
            </div>
        ))}
        {!bars.length && <p class="empty">{empty}</p>}
    </figure>
);

interface Disks {
    id: number;
    directories: { bytes: number; freeBytes: Figure }[] | null;
}

const maxDisks = 6;

/** Shows the fullest brokers, each with its fullest directory, because several may share a disk, whose free space must not count twice. */
export function DiskUse({ brokers }: { brokers: Disks[] }) {
    const bars = brokers.map(({ id, directories }) => {
        const uses = (directories ?? []).flatMap(({ bytes: used, freeBytes: free }) =>
            free === null ? [] : [{ share: used / (used + free || 1), text: `${bytes(used)} used, ${bytes(free)} free` }],
        );
        const fullest = uses.sort((a, b) => b.share - a.share)[0] ?? { share: 0, text: "unknown" };
        return { name: `Broker ${id}${uses.length > 1 ? ", fullest disk" : ""}`, ...fullest };
    });
    if (bars.length <= maxDisks) return <Bars title="Disk use" bars={bars} empty="No brokers." />;
    const fullest = bars.toSorted((a, b) => b.share - a.share).slice(0, maxDisks);
    return <Bars title={`Disk use: the fullest ${maxDisks} of ${bars.length} brokers`} bars={fullest} empty="" />;
}

export type Lagging = GroupSummary & { lag: number };

export function MostLag({ groups, isComplete }: { groups: Lagging[]; isComplete: boolean }) {
    const most = Math.max(...groups.map((group) => group.lag));
    const bars = groups.map((group): Bar => ({
        name: link("group", group.name),
        share: group.lag / most,
        tone: (group.isStuck && !hasStopped(group)) || group.hasSilentMember ? "warn" : "neutral",
        text: (
            <>
                {number(group.lag)}
                {group.ageMs !== null && ` · ${ageOf(group)} behind`} <Standstill group={group} />
            </>
        ),
    }));
    return <Bars title="Groups with the most lag" bars={bars} empty={isComplete ? "No group has a known lag." : "Unknown."} />;
}
