import { Fragment, type ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Figure } from "./api";
import { figure } from "./layout";
import { parameter, setParameters } from "./route";
import { number, visible } from "./words";

export interface Column<T> {
    title: string;
    cell: (row: T) => ComponentChildren;
    order?: (row: T) => string | number;
    style?: string;
}

const rowsAtOnce = 50;

export const text = <T,>(title: string, value: (row: T) => string, style?: string): Column<T> => ({
    title,
    style,
    order: value,
    cell: (row) => visible(value(row)),
});

/** Unknown figures sort as the largest, because they may be. */
export const amount = <T,>(title: string, value: (row: T) => Figure, format = number): Column<T> => ({
    title,
    style: "number",
    order: (row) => value(row) ?? Infinity,
    cell: (row) => figure(value(row), format),
});

export const actions = <T,>(cell: (row: T) => ComponentChildren): Column<T> => ({ title: "Actions", style: "actions", cell });

/** On a phone, moves a column to a line below its row. */
export const minor = <T,>(column: Column<T>): Column<T> => ({ ...column, style: `${column.style ?? ""} minor` });

const isMinor = <T,>(column: Column<T>) => !!column.style?.includes("minor");

/** As in styles/phone.css. */
const phone = matchMedia("(width < 860px)");

export function usePhone() {
    const [isPhone, setPhone] = useState(phone.matches);
    useEffect(() => {
        const follow = () => setPhone(phone.matches);
        phone.addEventListener("change", follow);
        follow();
        return () => phone.removeEventListener("change", follow);
    }, []);
    return isPhone;
}

const compare = <T,>({ order = () => 0 }: Column<T>, a: T, b: T) => (order(a) < order(b) ? -1 : order(a) > order(b) ? 1 : 0);

interface Props<T> {
    label: string;
    rows: T[];
    columns: Column<T>[];
    empty?: string;
    /** Makes the table sortable: the title of the column to begin with, after a minus for descending order. */
    sort?: string;
    /** For rows that arrive page by page. */
    showsAll?: boolean;
    /** Keeps the focus with its row when a refresh changes the order. */
    keyOf?: (row: T) => string;
}

export function Table<T>({ label, rows, columns, empty, sort, showsAll, keyOf }: Props<T>) {
    const [shown, setShown] = useState(showsAll ? Infinity : rowsAtOnce);
    const below = usePhone() ? columns.filter(isMinor) : [];
    if (!rows.length) return <p class="card empty">{parameter("q") ? "Nothing matches your search." : empty}</p>;

    const chosen = sort ? parameter("sort") || sort : "";
    const sign = chosen.startsWith("-") ? -1 : 1;
    const sorting = columns.find((column) => column.title === chosen.replace(/^-/, ""));
    const [first] = columns;
    const sorted = sorting ? rows.toSorted((a, b) => sign * compare(sorting, a, b) || compare(first, a, b)) : rows;

    function header(column: Column<T>) {
        const descends = column === sorting ? sign > 0 : column.style?.includes("number");
        return (
            <th scope="col" class={column.style} aria-sort={column !== sorting ? undefined : sign > 0 ? "ascending" : "descending"}>
                {sort && column.order ? (
                    <button onClick={() => setParameters({ sort: (descends ? "-" : "") + column.title })}>{column.title}</button>
                ) : (
                    <span class={column.style === "actions" ? "unseen" : undefined}>{column.title}</span>
                )}
            </th>
        );
    }

    return (
        <>
            <div class="card table" role="group" aria-label={label} tabIndex={0}>
                <table aria-label={label}>
                    <thead>
                        <tr>{columns.map(header)}</tr>
                    </thead>
                    <tbody>
                        {sorted.slice(0, shown).map((row) => (
                            <Fragment key={keyOf?.(row)}>
                                <tr>
                                    {columns.map((column) => (
                                        <td class={column.style}>{column.cell(row)}</td>
                                    ))}
                                </tr>
                                {below.length > 0 && (
                                    <tr class="below">
                                        <td colSpan={columns.length - below.length}>
                                            <dl>
                                                {below.map((column) => (
                                                    <div>
                                                        <dt>{column.title}</dt>
                                                        <dd>{column.cell(row)}</dd>
                                                    </div>
                                                ))}
                                            </dl>
                                        </td>
                                    </tr>
                                )}
                            </Fragment>
                        ))}
                    </tbody>
                </table>
            </div>
            {rows.length > shown && (
                <div class="row">
                    <p class="muted">
                        Showing {number(shown)} of {number(rows.length)}
                    </p>
                    <button type="button" onClick={() => setShown(shown * 2)}>
                        Show more
                    </button>
                </div>
            )}
        </>
    );
}
