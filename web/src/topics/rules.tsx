import { url } from "../page/api";
import { Await, Lines } from "../page/layout";
import { useResource } from "../page/live";
import { Table, text } from "../page/table";
import { inWords, withoutUnit } from "../page/units";

interface Rule {
    name: string;
    isProtecting: boolean;
    demands: string[];
    breaches: string[];
}

/** Spells out the numbers of "retention.ms must be at most 604800000". One that its words would round stays beside them. */
function withUnits(demand: string) {
    const [key] = demand.split(" ");
    return demand.replace(/(?<= )\d+\b/g, (digits) => {
        const words = inWords(key, digits);
        if (!words) return digits;
        return /^[\d,]+ /.test(words) && withoutUnit(key, words.replaceAll(",", "")) === digits ? words : `${words} (${digits})`;
    });
}

const demandsOf = ({ isProtecting, demands }: Rule) => [...(isProtecting ? ["cannot be deleted or emptied"] : []), ...demands.map(withUnits)].join("; ");

/** Shows nothing if no rule applies, or if the user may not see the cluster's settings. */
export function Rules({ topic }: { topic: string }) {
    const resource = useResource<{ rules: Rule[] | null }>(url("topic/rules", { topic }));
    if (!resource.error && !resource.data?.rules?.length) return null;
    return (
        <Await resource={resource}>
            {({ rules }) => (
                <>
                    <Lines
                        tone="warn"
                        most={6}
                        lines={(rules ?? []).flatMap(({ name, breaches }) =>
                            breaches.map((breach) => `The topic breaks the rule ${name}: ${withUnits(breach)}.`),
                        )}
                    />
                    <Table<Rule> label="Rules" rows={rules ?? []} sort="Rule" columns={[text("Rule", (row) => row.name), text("Demands", demandsOf)]} />
                </>
            )}
        </Await>
    );
}
