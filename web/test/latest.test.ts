import assert from "node:assert/strict";
import { test } from "node:test";
import { incompleteness, limitOf, maxSize, maxValues, pauses, type Progress } from "../src/records/latest";

const done: Progress = { values: 3, size: 300, left: 0, isBusy: false, hasFailed: false, isUnstarted: false };

const said = (progress: Partial<Progress>) => incompleteness({ ...done, ...progress }, "prices") ?? "";

test("a list that was read to the start is complete, even at a limit", () => {
    assert.equal(said({}), "");
    assert.equal(said({ values: maxValues, keyLimit: 100_000 }), "");
});

test("unread offsets make a list incomplete, also while the search runs", () => {
    const lack = "This list is incomplete. Keys that were last written in the 1,200 unread offsets are missing.";
    assert.equal(said({ left: 1200, isBusy: true }), lack);
    assert.equal(said({ left: 1200 }), `${lack} Press Load more.`);
});

test("a failure or a stop makes a list incomplete, although no offsets are known to be left", () => {
    assert.match(said({ hasFailed: true }), /^This list is incomplete/);
    assert.match(said({ isUnstarted: true }), /^This list is incomplete/);
    assert.equal(said({ isUnstarted: true, isBusy: true }), "");
});

test("each limit ends the search, and names the command that has none of them", () => {
    assert.equal(limitOf({ values: maxValues - 1, size: maxSize - 1, keyLimit: null }), undefined);
    for (const limit of [{ values: maxValues }, { size: maxSize }, { keyLimit: 100_000 }])
        assert.match(said({ left: 1, ...limit }), /barnabas consume prices --latest$/);
    assert.match(said({ left: 1, keyLimit: 100_000 }), /at most 100,000 keys/);
});

test("a search pauses after many large values or a long time, but not in a small topic", () => {
    assert.equal(pauses({ values: 3000, size: 500_000 }, 100), false);
    assert.equal(pauses({ values: 10, size: maxSize }, 100), false);
    assert.equal(pauses({ values: 200, size: 2_000_000 }, 100), true);
    assert.equal(pauses({ values: 0, size: 0 }, 30_000), true);
});
