// A record's link lists its partition from its offset on, and opens the record.
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Decoders } from "../formats/decode";
import { openDialog, optionalNumber } from "../page/forms";
import { Notice } from "../page/layout";
import { parameter, setParameters } from "../page/route";
import { RecordDetail } from "./record";
import type { KafkaRecord } from "./search";

interface Props {
    topic: string;
    records: KafkaRecord[];
    decoders: Decoders;
    /** Whether the search has ended without a failure. */
    isComplete: boolean;
}

/** Opens the record that the address names as soon as the list has it, or says that there is none. */
export function LinkedRecord({ topic, records, decoders, isComplete }: Props) {
    const partition = optionalNumber(parameter("partition")),
        offset = optionalNumber(parameter("record"));
    const linked = records.find((record) => record.partition === partition && record.offset === offset);
    const opened = useRef("");
    useLayoutEffect(() => {
        const { hash } = location;
        if (!linked || opened.current === hash) return;
        opened.current = hash;
        openDialog(<RecordDetail topic={topic} records={records} first={linked} decoders={decoders} />, () => {
            if (opened.current === hash) opened.current = "";
            if (location.hash === hash) setParameters({ record: "" });
        });
    }, [linked]);
    return (
        <Notice tone="warn">
            {offset !== undefined &&
                !linked &&
                isComplete &&
                `Partition ${partition} has no record at offset ${offset}. It may have been deleted or compacted away.`}
        </Notice>
    );
}
