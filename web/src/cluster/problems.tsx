import type { Figure } from "../page/api";
import { Badge, Lines, Notice } from "../page/layout";
import { useAnswer } from "../page/live";
import { offsetAt, time } from "../page/time";
import { count, visible } from "../page/words";

export interface Problem {
    code: string;
    text: string;
    isSevere: boolean;
    affected: string;
    since: Figure;
    details: string[];
    fix: string;
}

/** A fix has its commands in backticks. */
const withCommands = (fix: string) =>
    visible(fix)
        .split("`")
        .map((part, at) => (at % 2 ? <code>{part}</code> : part));

const Entry = ({ code, text, isSevere, affected, since, details, fix }: Problem) => (
    <div class={`notice lines problem ${isSevere ? "bad" : "warn"}`}>
        <p role="alert">{visible(text)}</p>
        {code === "no-quorum" && (
            <p>Until there is one, no leader is elected and nothing can be created or changed. Leaders and in-sync replicas below are from before.</p>
        )}
        {details.map((detail) => (
            <p>{visible(detail)}</p>
        ))}
        <p>
            <b>Fix:</b> {withCommands(fix)}
        </p>
        <small>
            {isSevere ? "Critical" : "Warning"} · {code}
            {since !== null && ` · since ${time(since).slice(0, -4)} ${offsetAt(since)}`}
            {affected && ` · affects ${visible(affected)}`}
        </small>
    </div>
);

export const Problems = ({ problems, unchecked, isCurrent }: { problems: Problem[]; unchecked: string[]; isCurrent: boolean }) => (
    <>
        {problems.map((problem) => (
            <Entry {...problem} />
        ))}
        <Lines lines={unchecked} most={8}>
            <b>Not checked</b>
        </Lines>
        <Notice tone="good">{isCurrent && problems.length + unchecked.length === 0 && "No problems."}</Notice>
    </>
);

/** For the header. It needs no stream, of which a browser has few. */
export function ProblemCount() {
    const { data, error } = useAnswer<{ count: number; isSevere: boolean; isComplete: boolean }>("cluster/problems");
    if (!data && !error) return null;
    const known = error ? undefined : data;
    return (
        <a href="#/cluster">
            {known?.count ? (
                <Badge tone={known.isSevere ? "bad" : "warn"}>{count(known.count, "problem")}</Badge>
            ) : known?.isComplete ? (
                <Badge tone="good">No problems</Badge>
            ) : (
                <Badge>{known ? "Partly checked" : "Not checked"}</Badge>
            )}
        </a>
    );
}
