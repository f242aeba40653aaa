import assert from "node:assert/strict";
import { test } from "node:test";
import { csvCell } from "../src/formats/csv";

const inCell = (text: string) => csvCell(text).slice(1, -1).replaceAll('""', '"');

test("a number stays a number, and a formula becomes text", () => {
    assert.deepEqual(["-12.5", "-1e3", "-1+2", "=1", "a;@b"].map(inCell), ["-12.5", "-1e3", "'-1+2", "'=1", "a;'@b"]);
});

test("JSON keeps its values, and has no place at which a formula could begin", () => {
    const value = { "@type": "a b;=1", list: [-12.5] };
    const cell = inCell(JSON.stringify(value, null, 2));
    assert.deepEqual(JSON.parse(cell), value);
    assert.doesNotMatch(cell, /[;\t\n]/);
});
