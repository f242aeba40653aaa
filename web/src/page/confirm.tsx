import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Action } from "./actions";
import { call, change, loaded, PlanChanged, url, type Loaded, type Plan } from "./api";
import { Dialog, Field, staysOpen, type DialogProps, type Values } from "./forms";
import { Notice } from "./layout";
import { readable } from "./units";
import { visible } from "./words";

interface Props<Details, Answer> extends Pick<DialogProps, "action" | "isDangerous" | "children"> {
    title: string | ((plan?: Plan<Details>) => string);
    /** The action's method and path, such as "DELETE topic". */
    route: string;
    /** Undefined while the form is incomplete. */
    request: (values: Values) => { query?: Values; body?: unknown } | undefined;
    /** For an action that is mostly harmless: it starts with these stakes, and shows a plan only if that has more. */
    assumed?: Plan["stakes"];
    /** Whether the action's body is the plan's details, instead of the request's body. */
    sendsDetails?: boolean;
    wordLabel?: string;
    details?: (details: Details) => ComponentChildren;
    /** May return a `Report`. */
    done?: (answer: Answer) => unknown;
}

/** A dialog that shows the node's plan. The action carries the plan's stakes, and comes back with a new plan if more is at stake by then. */
export function Confirm<Details = unknown, Answer = unknown>(props: Props<Details, Answer>) {
    const { title, route, request, assumed, sendsDetails, wordLabel, details, done, children } = props;
    const [method, path] = route.split(" ");
    const [{ data: plan, error }, setPlan] = useState<Loaded<Plan<Details>>>({});
    const planned = useRef<string>(undefined);

    async function replan({ confirmation, ...values }: Values) {
        const form = JSON.stringify(values);
        if (form === planned.current) return;
        planned.current = form;
        setPlan({});
        const wanted = !assumed && request(values);
        if (!wanted) return;
        const result = await loaded(call<Plan<Details>>(method, url(`${path}/plan`, wanted.query ?? {}), wanted.body ?? {}));
        if (form === planned.current) setPlan(result);
    }

    async function submit(values: Values, running: Action) {
        const { query, body = {} } = request(values)!;
        const carried = { ...query, shown: JSON.stringify(plan?.stakes ?? assumed), ...running.watched() };
        try {
            const answer = await change<Answer>(method, url(path, carried), sendsDetails ? plan!.details : body);
            return done?.(answer);
        } catch (failure) {
            if (!(failure instanceof PlanChanged)) throw failure;
            setPlan({ data: failure.plan as Plan<Details> });
            // A first plan, or a refusal, explains itself.
            if (running.isInDialog && (!plan || failure.plan.refusal)) return staysOpen;
            throw failure;
        }
    }

    const isReady = ({ confirmation }: Values) => (plan ? !plan.refusal && (!plan.word || confirmation === plan.word) : !!assumed);
    return (
        <Dialog
            title={typeof title === "string" ? title : title(plan)}
            action={props.action}
            isDangerous={props.isDangerous || !!plan?.word}
            isReady={isReady}
            onValues={replan}
            submit={submit}
        >
            {(values: Values) => (
                <>
                    {typeof children === "function" ? children(values) : children}
                    <Notice tone="bad">{visible(readable(error ?? plan?.refusal ?? ""))}</Notice>
                    {plan && !plan.refusal && (
                        <>
                            {[plan.summary, ...plan.notes].map((sentence) => sentence && <p role="status">{visible(sentence)}</p>)}
                            {plan.warnings.map((warning) => (
                                <Notice tone="warn">{visible(warning)}</Notice>
                            ))}
                            {plan.word && <Field label={wordLabel ?? `Type “${plan.word}” to confirm`} name="confirmation" />}
                            {details?.(plan.details)}
                        </>
                    )}
                </>
            )}
        </Dialog>
    );
}

export const topicWord = "Type the topic's name to confirm";
