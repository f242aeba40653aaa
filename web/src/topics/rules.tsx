import { url } from "../page/api";
import { Await, Lines } from "../page/layout";
import { useResource } from "../page/live";
import { Table, text } from "../page/table";
import { withUnits } from "../page/units";

interface Rule {
    name: string;
    isProtecting: boolean;
    demands: string[];
    breaches: string[];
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
