import { render, type ComponentChildren, type VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Action, forgetSuccesses, Progress, Report, useActions } from "./actions";
import { messageOf } from "./api";
import { ClusterBadge, Notice, type Parent } from "./layout";
import { session } from "./session";
import { readable } from "./units";
import { visible } from "./words";

export type Values = Record<string, string>;

export const valuesOf = (form: HTMLFormElement) => Object.fromEntries(new FormData(form)) as Values;

export const optionalNumber = (text?: string) => (text ? Number(text) : undefined);

/** Handles a form in the page instead of sending it. */
export const submitting = (handle: (values: Values) => void) => (event: Event) => {
    event.preventDefault();
    handle(valuesOf(event.currentTarget as HTMLFormElement));
};

interface FieldProps {
    label: string;
    name: string;
    initial?: string;
    hint?: string;
    /** Makes a drop-down list of values with their labels. */
    options?: Values;
    /** Makes a text area. */
    rows?: number;
    type?: "number" | "password" | "search" | "datetime-local";
    min?: number;
    step?: string;
    required?: boolean;
    placeholder?: string;
    autocomplete?: string;
}

let fields = 0;

export function Field({ label, initial, hint, options, ...rest }: FieldProps) {
    const id = useMemo(() => `field-${fields++}`, []);
    const shared: object = { id, spellcheck: false, autocomplete: "off", "aria-describedby": hint && `${id}-hint`, ...rest };
    // A half-typed time has no value, and sends no input event.
    const [isHalfTyped, setHalfTyped] = useState(false);
    const check = (event: Event) => setHalfTyped((event.target as HTMLInputElement).validity.badInput);
    const checks = rest.type === "datetime-local" ? { onKeyUp: check, onInput: check, onBlur: check } : {};
    useLayoutEffect(() => {
        if (initial !== undefined) (document.getElementById(id) as HTMLInputElement).value = initial;
    }, [initial]);
    return (
        <div class="field">
            <label for={id}>{label}</label>
            {options ? (
                <select {...shared}>
                    {Object.entries(options).map(([value, text]) => (
                        <option key={value} value={value}>
                            {text}
                        </option>
                    ))}
                </select>
            ) : rest.rows ? (
                <textarea {...shared} />
            ) : (
                <input {...shared} {...checks} />
            )}
            {isHalfTyped && <small role="status">Complete the date and the time, with its seconds.</small>}
            {hint && <small id={`${id}-hint`}>{hint}</small>}
        </div>
    );
}

interface OpensProps extends Parent {
    dialog: VNode;
    label?: string;
    style?: string;
    /** Keeps the button in a read-only console. */
    onlyReads?: boolean;
    /** False hides the button, because the brokers would refuse its action. */
    isAllowed?: boolean;
}

/** The dialog lives outside the page, so a refresh cannot change which row it acts on. */
export function openDialog(dialog: VNode, onClose?: () => void) {
    const host = document.body.appendChild(document.createElement("dialog"));
    const closed = new AbortController();
    host.setAttribute("aria-labelledby", "dialog-title");
    host.onclose = () => {
        closed.abort();
        render(null, host);
        host.remove();
        onClose?.();
    };
    for (const event of ["popstate", "signedout"]) addEventListener(event, () => host.close(), { signal: closed.signal });
    render(dialog, host);
    host.showModal();
}

/** A button that opens a dialog. */
export function Opens({ dialog, label, style, onlyReads, isAllowed = true, children }: OpensProps) {
    if (!isAllowed || (session().isReadOnly && !onlyReads)) return null;
    return (
        <button type="button" class={style} aria-label={label} aria-haspopup="dialog" onClick={() => openDialog(dialog)}>
            {children}
        </button>
    );
}

/** What an action returns if its dialog has more to say. */
export const staysOpen = Symbol();

export interface DialogProps {
    title: string;
    action?: string;
    isDangerous?: boolean;
    isReady?: (values: Values) => boolean;
    /** May return a `Report`, or `staysOpen`. */
    submit?: (values: Values, running: Action) => unknown;
    onValues?: (values: Values) => void;
    children?: ComponentChildren | ((values: Values) => ComponentChildren);
}

/** The content of a dialog. It closes when its action succeeds, and shows the error otherwise. */
export function Dialog({ title, action, isDangerous, isReady, submit, onValues, children }: DialogProps) {
    const form = useRef<HTMLFormElement>(null);
    const [values, setValues] = useState<Values>();
    const [error, setError] = useState("");
    const [running, setRunning] = useState<Action>();
    const [report, setReport] = useState<Report>();
    const close = () => form.current?.closest("dialog")?.close();
    useActions();

    function read() {
        const current = valuesOf(form.current!);
        if (report || JSON.stringify(current) === JSON.stringify(values)) return;
        setValues(current);
        // A field that comes or goes with a new plan must not take the message about that plan away.
        if (Object.entries(values ?? {}).some(([name, value]) => name in current && current[name] !== value)) setError("");
        onValues?.(current);
    }

    async function run(values: Values) {
        if (running) return;
        forgetSuccesses();
        const started = new Action(title.replace(/\?$/, ""));
        const isOpen = () => !!form.current?.closest("dialog")?.open;
        setRunning(started);
        setError("");
        try {
            const answer = await submit?.(values, started);
            const told = answer instanceof Report ? answer : undefined;
            if (isOpen() && (answer === staysOpen || told?.title)) {
                setReport(told);
                return started.end();
            }
            const late = started.isStopping && !told?.title && "It was too late to cancel.";
            const content = [told?.title && <strong>{visible(told.title)}</strong>, told?.content ?? `${visible(started.title)}: done.`, late && <p>{late}</p>];
            started.end(told || late || !isOpen() ? { tone: told?.title ? undefined : "good", content } : undefined);
            close();
        } catch (failure) {
            setError(messageOf(failure));
            started.end(isOpen() ? undefined : { tone: "bad", content: visible(`${started.title}: ${messageOf(failure)}`) });
        } finally {
            setRunning(undefined);
        }
    }

    // Fields come and go with the values of other fields.
    useLayoutEffect(read);
    useLayoutEffect(() => () => void (form.current?.closest("dialog")?.open || running?.leaveDialog()), [running]);
    // The button that had the focus is gone.
    useLayoutEffect(() => report && form.current!.querySelector<HTMLElement>(".closing button")!.focus(), [report]);
    return (
        <form class="stack" ref={form} onInput={read} onSubmit={submitting(run)}>
            <h2 id="dialog-title">
                {visible(report?.title ?? title)} <ClusterBadge />
            </h2>
            {report ? report.content : typeof children === "function" ? children(values ?? {}) : children}
            <div class="row end closing">
                <Notice tone="bad">{visible(readable(error))}</Notice>
                {running && <Progress action={running} />}
                <button type="button" onClick={running && !running.isStopping ? () => running.stop() : close}>
                    {action && !report && !running?.isStopping ? "Cancel" : "Close"}
                </button>
                {action && !report && (
                    <button class={isDangerous ? "primary danger" : "primary"} disabled={!!running || isReady?.(values ?? {}) === false}>
                        {action}
                    </button>
                )}
            </div>
        </form>
    );
}
