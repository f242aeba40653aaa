// How a topic's newest records are written, for the initial choices of the form. The node checks what is sent.
import { useLayoutEffect, useState } from "preact/hooks";
import { call, loaded, url } from "../page/api";
import type { KafkaRecord, Part } from "./search";

export interface Written {
    types: { subject: string; message: string }[];
    /** There are records, and none of them names a schema. */
    isPlain: boolean;
}

const sampleSize = 10;

function writtenOf(records: KafkaRecord[], part: Part): Written {
    const schemas = records
        .filter((record) => record[part])
        .slice(0, sampleSize)
        .map((record) => record[`${part}Schema`]);
    const types = schemas.flatMap((schema) => (schema?.json && schema.subject ? [{ subject: schema.subject, message: schema.message ?? "" }] : []));
    return {
        types: [...new Map(types.map((type) => [JSON.stringify(type), type])).values()],
        isPlain: schemas.length > 0 && !schemas.some(Boolean),
    };
}

/** Undefined without a topic, and until the node has responded. A topic that the user may not read counts as empty. */
export function useWritten(topic?: string) {
    const [written, setWritten] = useState<Record<Part, Written>>();
    useLayoutEffect(() => {
        if (!topic) return;
        const closed = new AbortController();
        loaded(call<{ records: KafkaRecord[] }>("POST", url("records/search", { topic }), { preview: true }, closed.signal)).then(({ data }) => {
            const records = data?.records ?? [];
            if (!closed.signal.aborted) setWritten({ key: writtenOf(records, "key"), value: writtenOf(records, "value") });
        });
        return () => closed.abort();
    }, [topic]);
    return written;
}
