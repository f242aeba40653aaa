import { useState } from "preact/hooks";
import { fromBase64 } from "../formats/bytes";
import { detect, type Decoders } from "../formats/decode";
import { indent } from "../formats/json";
import { Dialog } from "../page/forms";
import { Badge, Notice } from "../page/layout";
import { Table, text } from "../page/table";
import { bytes, time, visible } from "../page/words";
import { coloured, isJson } from "./colours";
import { failureOf } from "./deadletters";
import { download } from "./download";
import type { KafkaRecord } from "./search";

export function RecordDetail({ topic, record, decoders }: { topic: string; record: KafkaRecord; decoders: Decoders }) {
    const [outcome, setOutcome] = useState("");

    function section(title: string, part: keyof Decoders) {
        const { text, format, fault } = decoders[part](record[part]);
        if (text === null)
            return (
                <p>
                    <b>{title}</b> <span class="muted">null</span>
                </p>
            );
        const raw = fromBase64(record[part]!);
        const copy = () =>
            navigator.clipboard.writeText(visible(text)).then(
                () => setOutcome(`Copied the ${part}.`),
                () => setOutcome("The browser does not allow copying."),
            );
        return (
            <>
                <div class="row">
                    <p>
                        <b>{title}</b>{" "}
                        <Badge>
                            {format} · {bytes(raw.length)}
                        </Badge>
                    </p>
                    <button type="button" aria-label={`Copy ${part}`} onClick={copy}>
                        Copy
                    </button>
                    <button
                        type="button"
                        aria-label={`Download ${part}`}
                        onClick={() => download(`${topic}-${record.partition}-${record.offset}-${part}.bin`, raw)}
                    >
                        Download
                    </button>
                </div>
                <Notice tone="warn">{fault}</Notice>
                <pre tabIndex={0}>{coloured(isJson(format) ? indent(text) : text, format)}</pre>
            </>
        );
    }

    return (
        <Dialog title={`Partition ${record.partition}, offset ${record.offset}`}>
            <p class="muted">{time(record.timestamp)}</p>
            <Notice tone="warn">{record.transaction && `Consumers with read_committed do not see this record: it is ${record.transaction}.`}</Notice>
            <Notice tone="warn">{failureOf(record)?.full}</Notice>
            {section("Key", "key")}
            {section("Value", "value")}
            {record.headers.length > 0 && (
                <Table<KafkaRecord["headers"][number]>
                    label="Headers"
                    rows={record.headers}
                    columns={[text("Header", (row) => row.key, "prose"), text("Value", (row) => detect(row.value).text ?? "null", "prose")]}
                />
            )}
            <Notice>{outcome}</Notice>
        </Dialog>
    );
}
